package dev.sm.cache;

import org.springframework.dao.DataRetrievalFailureException;

/**
 * Thrown when a loader fails; the cause is the loader's exception. All callers that wait
 * for this load get the exception, and the next call loads again.
 */
@SuppressWarnings("serial")
public class CacheLoadException extends DataRetrievalFailureException {

	public CacheLoadException(String message, Throwable cause) {
		super(message, cause);
	}

}
