package dev.sm.call;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * Thrown if a {@linkplain ShardKey keyed method} was not executed, so that it is safe to
 * call it again. Its shard had no reachable owner in time, too many calls were waiting
 * for that owner, or the owner runs a version of the application that lacks the method. A
 * {@code Flux} also ends with this exception when its shard leaves the owner. A web
 * application answers with 503.
 * <p>
 * The exception has a weaker meaning for a {@code Flux}, which may already have emitted
 * elements. Subscribing again runs the method again. If the method is idempotent, this
 * exception also passes unchanged from the source of the {@code Flux}.
 */
@ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
public class OwnerUnavailableException extends RuntimeException {

	private static final long serialVersionUID = 1;

	/**
	 * Creates an exception.
	 * @param message names the method, and why it was not executed
	 */
	public OwnerUnavailableException(String message) {
		super(message);
	}

}
