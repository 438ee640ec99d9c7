package dev.sm.internal.coordination.session;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;

/**
 * Logger for unexpected failures: the first of each kind is logged with its stack trace,
 * all others at debug level. So a repeated failure cannot fill a disk. Thread-safe.
 */
public final class FirstOccurrenceLogger {

	private static final int MAX_KINDS = 200;

	private final Logger logger;

	private final Set<String> kinds = ConcurrentHashMap.newKeySet();

	public FirstOccurrenceLogger(Logger logger) {
		this.logger = logger;
	}

	/**
	 * Logs a failure.
	 * @param what where it happened, without data that differs each time
	 */
	public void report(String what, Throwable error) {
		if (this.kinds.size() < MAX_KINDS && this.kinds.add(what + '|' + error.getClass().getName())) {
			this.logger.error("{} failed; the next failures of this kind are logged at debug level", what, error);
		}
		else {
			this.logger.debug("{} failed again", what, error);
		}
	}

}
