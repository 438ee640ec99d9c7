package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logger that lowers repeated messages of one kind to debug level, so that a failure that
 * repeats cannot fill a disk. Thread-safe.
 */
public final class ThrottledLogger {

	private static final int MAX_KINDS = 200;

	private final Logger logger;

	private final long intervalNanos;

	private final Map<String, Long> loggedAtNanos = new HashMap<>();

	/** Creates a logger that lets each kind through only once. */
	public ThrottledLogger(Logger logger) {
		this(logger, Duration.ofNanos(Long.MAX_VALUE));
	}

	/** Creates a logger that lets each kind through once per interval. */
	public ThrottledLogger(Logger logger, Duration interval) {
		this.logger = logger;
		this.intervalNanos = interval.toNanos();
	}

	/**
	 * Starts a message.
	 * @param kind what equal messages have in common, without data that differs each time
	 */
	public LoggingEventBuilder atLevel(Level level, String kind) {
		return this.logger.atLevel(markIfFirst(kind) ? level : Level.DEBUG);
	}

	/**
	 * Logs an unexpected failure as an error, with its stack trace.
	 * @param what what failed, without data that differs each time
	 */
	public void failed(String what, Throwable error) {
		atLevel(Level.ERROR, what + '|' + error.getClass().getName()).setCause(error)
			.log("{} failed; the next failures of this kind are logged at debug level", what);
	}

	/**
	 * Counts a message, and returns whether it is the first of its kind in the interval.
	 */
	public synchronized boolean markIfFirst(String kind) {
		long nowNanos = System.nanoTime();
		this.loggedAtNanos.values().removeIf((lastLoggedAtNanos) -> nowNanos - lastLoggedAtNanos >= this.intervalNanos);
		if (this.loggedAtNanos.size() >= MAX_KINDS) {
			return false;
		}
		return this.loggedAtNanos.putIfAbsent(kind, nowNanos) == null;
	}

}
