package dev.sm.internal.routing.servlet;

import java.io.IOException;

import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.http.HttpServletResponse;

/**
 * Utility that rejects a request with a status, and the reason as {@code {"error": ...}}.
 */
final class Refusal {

	private Refusal() {
	}

	static void send(HttpServletResponse response, UnverifiableException cause) throws IOException {
		cause.headers().forEach(response::setHeader);
		send(response, UnverifiableException.STATUS, cause.reason());
	}

	static void send(HttpServletResponse response, int status, String reason) throws IOException {
		if (response.isCommitted()) {
			// the container has already rejected the body, which is malformed or has
			// timed out
			return;
		}
		response.resetBuffer();
		response.setStatus(status);
		if (status == HttpServletResponse.SC_SERVICE_UNAVAILABLE) {
			response.setHeader("Retry-After", "1");
		}
		response.setContentType("application/json");
		response.getOutputStream().write(ShardHeaders.error(reason));
	}

}
