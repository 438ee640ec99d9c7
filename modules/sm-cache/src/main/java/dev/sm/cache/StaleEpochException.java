package dev.sm.cache;

import org.springframework.dao.NonTransientDataAccessException;

/**
 * Thrown when a node rejects a {@linkplain ShardedOperations#fencedBy fenced} write,
 * because a later owner of the shard has used that node. Nothing was changed.
 */
@SuppressWarnings("serial")
public class StaleEpochException extends NonTransientDataAccessException {

	public StaleEpochException(String message, Throwable cause) {
		super(message, cause);
	}

}
