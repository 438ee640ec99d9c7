package dev.sm.call;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * Thrown if the key of a {@linkplain ShardKey keyed method} is the id of a shard that its
 * service does not have. A web application answers with 404.
 */
@ResponseStatus(HttpStatus.NOT_FOUND)
public class UnknownShardException extends RuntimeException {

	private static final long serialVersionUID = 1;

	/**
	 * Creates an exception.
	 * @param message names the service and the id
	 */
	public UnknownShardException(String message) {
		super(message);
	}

}
