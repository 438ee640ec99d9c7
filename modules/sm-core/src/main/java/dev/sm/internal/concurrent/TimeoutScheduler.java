package dev.sm.internal.concurrent;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Timer for many operations that rarely time out. Its daemon thread starts with the first
 * operation, and parks while there is none. Thread-safe.
 */
public final class TimeoutScheduler implements AutoCloseable {

	/** How often deadlines are checked, in nanoseconds. */
	public static final long TICK_NANOS = 20_000_000;

	private static final Logger logger = LoggerFactory.getLogger(TimeoutScheduler.class);

	private final TimeoutQueue deadlines = new TimeoutQueue();

	private final String threadName;

	private final LongSupplier clock;

	private volatile @Nullable Thread thread;

	private volatile boolean idle;

	private volatile boolean closed;

	public TimeoutScheduler(String threadName, LongSupplier clock) {
		this.threadName = threadName;
		this.clock = clock;
	}

	/** Returns the time that deadlines refer to, in nanoseconds. */
	public long nowNanos() {
		return this.clock.getAsLong();
	}

	/** Ends an operation at its deadline, at most one {@link #TICK_NANOS} late. */
	public void add(TimeoutQueue.Expiring expiring) {
		this.deadlines.add(expiring);
		if (this.closed) {
			this.deadlines.expireAll();
		}
		else if (this.thread == null) {
			start();
		}
		else if (this.idle) {
			LockSupport.unpark(this.thread);
		}
	}

	private synchronized void start() {
		if (this.thread == null && !this.closed) {
			Thread started = Threads.create(this.threadName, this::run);
			this.thread = started;
			started.start();
		}
	}

	private void run() {
		while (!this.closed) {
			this.idle = true;
			if (this.deadlines.isEmpty() && !this.closed) {
				LockSupport.park(this);
			}
			this.idle = false;
			LockSupport.parkNanos(this, TICK_NANOS);
			try {
				this.deadlines.expire(this.clock.getAsLong());
			}
			catch (RuntimeException ex) {
				logger.warn("A callback of a timed-out operation failed", ex);
			}
		}
		this.deadlines.expireAll();
	}

	/** Ends everything in progress, and stops the thread. */
	@Override
	public void close() {
		this.closed = true;
		LockSupport.unpark(this.thread);
		this.deadlines.expireAll();
	}

}
