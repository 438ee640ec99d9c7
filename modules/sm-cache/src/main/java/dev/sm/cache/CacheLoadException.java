package dev.sm.cache;

import org.springframework.dao.DataRetrievalFailureException;

/**
 * Thrown when the loader of {@code getOrLoad} throws a checked exception, which is the
 * cause. Only the caller whose loader failed gets it; one that waits runs its own loader.
 */
@SuppressWarnings("serial")
public class CacheLoadException extends DataRetrievalFailureException {

	public CacheLoadException(String message, Throwable cause) {
		super(message, cause);
	}

}
