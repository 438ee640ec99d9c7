package dev.sm.internal.services.keyvalue;

import java.io.IOException;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.SessionLostException;
import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.MissingServletRequestParameterException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;
import org.springframework.web.server.ResponseStatusException;

/**
 * Base class for controllers that return errors as {@code {"error": ...}}, and check
 * access before anything else of a request is read. Interceptors would only be called if
 * the application's configuration of Spring MVC includes them: one that extends
 * {@code WebMvcConfigurationSupport}, or has another mapping, bypasses them.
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

	@ExceptionHandler({ IllegalArgumentException.class, MissingServletRequestParameterException.class,
			HttpMessageNotReadableException.class })
	void badRequest(Exception failure, HttpServletResponse response) throws IOException {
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

	/** A client that leaves its stream is no error for the application's handlers. */
	@ExceptionHandler(AsyncRequestNotUsableException.class)
	void disconnected(HttpServletResponse response) {
	}

}
