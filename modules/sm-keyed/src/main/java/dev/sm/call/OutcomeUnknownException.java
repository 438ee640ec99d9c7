package dev.sm.call;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * Thrown if a {@linkplain ShardKey keyed method} may have run, in whole or in part, but
 * its answer is missing. The owner crashed, lost the shard or took too long; the method
 * may even be running still. A web application answers with 502.
 * <p>
 * This exception also replaces an {@link OwnerUnavailableException} that leaves a keyed
 * method, because the outer method has begun, and a retry would repeat its work. If the
 * application has wrapped that exception, the wrapper keeps its class, and only the cause
 * is replaced.
 */
@ResponseStatus(HttpStatus.BAD_GATEWAY)
public class OutcomeUnknownException extends RuntimeException {

	private static final long serialVersionUID = 1;

	/**
	 * Creates an exception.
	 * @param message names the method, and why its answer is missing
	 */
	public OutcomeUnknownException(String message) {
		super(message);
	}

}
