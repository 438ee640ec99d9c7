package dev.sm.internal.services.keyvalue;

import java.io.IOException;

import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletRequestWrapper;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Reads what a client has sent, after the application's filters have had the request.
 */
final class Requests {

	private Requests() {
	}

	/**
	 * Reads the body, or its first {@code limit} bytes.
	 * @throws ResponseStatusException if a filter has consumed it. Taken as empty, it
	 * would erase a value or remove the wrong member
	 */
	static byte[] body(HttpServletRequest request, int limit) throws IOException {
		byte[] body = request.getInputStream().readNBytes(limit);
		if (body.length == 0 && request.getContentLengthLong() > 0) {
			throw new ResponseStatusException(HttpStatus.INTERNAL_SERVER_ERROR,
					"a filter of the application has consumed the request body. Exclude this path from that filter");
		}
		return body;
	}

	/**
	 * Returns a parameter of the query or the form. It also asks the wrapped requests,
	 * because the form filter of Spring Cloud Gateway hides the fields of a form.
	 */
	static @Nullable String parameter(ServletRequest request, String name) {
		String value = request.getParameter(name);
		if (value == null && request instanceof ServletRequestWrapper wrapper) {
			return parameter(wrapper.getRequest(), name);
		}
		return value;
	}

	static String requiredParameter(ServletRequest request, String name) {
		String value = parameter(request, name);
		if (value == null) {
			throw new IllegalArgumentException("'" + name + "' is required, in the query or as a form field");
		}
		return value;
	}

}
