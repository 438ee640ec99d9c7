package dev.sm.internal.services.keyvalue;

import org.springframework.http.HttpStatus;

/**
 * Thrown when a request cannot succeed; it contains the status of the response.
 */
@SuppressWarnings("serial")
final class HttpFailure extends RuntimeException {

	private final HttpStatus status;

	HttpFailure(HttpStatus status, String message) {
		super(message);
		this.status = status;
	}

	HttpStatus status() {
		return this.status;
	}

}
