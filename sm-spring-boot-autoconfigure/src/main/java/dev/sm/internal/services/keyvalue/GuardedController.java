package dev.sm.internal.services.keyvalue;

import java.util.Map;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.SessionLostException;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.MissingServletRequestParameterException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;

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
	ResponseEntity<Map<String, String>> failed(HttpFailure failure) {
		HttpHeaders headers = new HttpHeaders();
		if (failure.status() == HttpStatus.UNAUTHORIZED) {
			headers.set(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
		}
		return error(failure.status(), headers, failure.getMessage());
	}

	@ExceptionHandler({ IllegalArgumentException.class, MissingServletRequestParameterException.class,
			HttpMessageNotReadableException.class })
	ResponseEntity<Map<String, String>> badRequest(Exception failure) {
		return error(HttpStatus.BAD_REQUEST, failure.getMessage());
	}

	@ExceptionHandler
	ResponseEntity<Map<String, String>> badRequest(MethodArgumentTypeMismatchException failure) {
		return error(HttpStatus.BAD_REQUEST, "'" + failure.getName() + "' has a value of the wrong type");
	}

	@ExceptionHandler
	ResponseEntity<Map<String, String>> unavailable(CoordinationException failure) {
		HttpStatus status = (failure instanceof SessionLostException) ? HttpStatus.NOT_FOUND
				: HttpStatus.SERVICE_UNAVAILABLE;
		return error(status, failure.getMessage());
	}

	private static ResponseEntity<Map<String, String>> error(HttpStatus status, @Nullable String message) {
		return error(status, HttpHeaders.EMPTY, message);
	}

	private static ResponseEntity<Map<String, String>> error(HttpStatus status, HttpHeaders headers,
			@Nullable String message) {
		return ResponseEntity.status(status)
			.headers(headers)
			.contentType(MediaType.APPLICATION_JSON)
			.body(Map.of("error", (message != null) ? message : status.getReasonPhrase()));
	}

}
