package dev.sm.internal.services.keyvalue;

import java.io.IOException;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.SessionLostException;
import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;
import org.springframework.web.server.ResponseStatusException;

/**
 * The base class of this package's controllers. It checks access before the arguments of
 * a request are read, and returns errors as {@code {"error": ...}}.
 * <p>
 * The check is a {@code @ModelAttribute} method, which Spring MVC calls before each
 * handler method. An interceptor would not be safe: an application that extends {@code
 * WebMvcConfigurationSupport}, or has its own handler mapping, would bypass it.
 */
abstract class GuardedController {

	private final RequestAccess access;

	GuardedController(RequestAccess access) {
		this.access = access;
	}

	@ModelAttribute
	final void check(HttpServletRequest request) {
		this.access.check(request);
	}

	@ExceptionHandler
	void failed(ResponseStatusException failure, HttpServletResponse response) throws IOException {
		if (failure.getStatusCode().isSameCodeAs(HttpStatus.UNAUTHORIZED)) {
			response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
		}
		Responses.error(response, failure.getStatusCode().value(), failure.getReason());
	}

	@ExceptionHandler
	void badRequest(IllegalArgumentException failure, HttpServletResponse response) throws IOException {
		Responses.error(response, HttpStatus.BAD_REQUEST.value(), failure.getMessage());
	}

	@ExceptionHandler
	void badRequest(MethodArgumentTypeMismatchException failure, HttpServletResponse response) throws IOException {
		Responses.error(response, HttpStatus.BAD_REQUEST.value(),
				"'" + failure.getName() + "' has a value of the wrong type");
	}

	@ExceptionHandler
	void unavailable(CoordinationException failure, HttpServletResponse response) throws IOException {
		HttpStatus status = (failure instanceof SessionLostException) ? HttpStatus.NOT_FOUND
				: HttpStatus.SERVICE_UNAVAILABLE;
		Responses.error(response, status.value(), failure.getMessage());
	}

	/**
	 * Ignores a client that has closed its stream, so that the application's exception
	 * handlers do not report it as an error.
	 */
	@ExceptionHandler(AsyncRequestNotUsableException.class)
	void disconnected(HttpServletResponse response) {
	}

}
