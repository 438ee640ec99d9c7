package dev.sm.cache;

import org.springframework.dao.NonTransientDataAccessException;

/**
 * Thrown when a node rejects a fenced write because it has seen a higher epoch: the shard
 * has a new owner. Nothing was changed.
 */
@SuppressWarnings("serial")
public class StaleEpochException extends NonTransientDataAccessException {

	public StaleEpochException(String message, Throwable cause) {
		super(message, cause);
	}

}
