package dev.sm.cache;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

import org.springframework.dao.TransientDataAccessException;

/**
 * Thrown when an operation on several keys fails on some nodes. Contains the results of
 * the other nodes.
 */
@SuppressWarnings("serial")
public class PartialResultException extends TransientDataAccessException {

	private final transient Map<String, Object> results;

	private final transient Map<String, Throwable> failures;

	public PartialResultException(String message, Map<String, ?> results, Map<String, Throwable> failures) {
		super(message, failures.values().stream().findFirst().orElse(null));
		this.results = Collections.unmodifiableMap(new LinkedHashMap<>(results));
		this.failures = Collections.unmodifiableMap(new LinkedHashMap<>(failures));
	}

	/**
	 * Returns the results of the nodes that did not fail: values for a read, {@code true}
	 * for each key that was written or removed.
	 * @return the results by key
	 */
	public Map<String, Object> getResults() {
		return this.results;
	}

	/**
	 * Returns the keys that failed.
	 * @return the keys
	 */
	public Set<String> getFailedKeys() {
		return this.failures.keySet();
	}

	/**
	 * Returns the reason for each key that failed.
	 * @return the reason by key
	 */
	public Map<String, Throwable> getFailures() {
		return this.failures;
	}

}
