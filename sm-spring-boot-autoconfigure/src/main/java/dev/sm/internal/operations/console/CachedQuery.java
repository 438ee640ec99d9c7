package dev.sm.internal.operations.console;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import dev.sm.internal.operations.operator.RequestFailedException;
import org.jspecify.annotations.Nullable;

/**
 * An expensive query whose result is cached for 3 seconds, and shared by all browsers
 * that show the console. Only one request at a time runs the query, so a database that
 * hangs blocks only one thread and one connection. Thread-safe.
 */
final class CachedQuery<T> {

	private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(3);

	private static final int WAIT_SECONDS = 5;

	private final Lock lock = new ReentrantLock();

	private final AtomicBoolean invalidated = new AtomicBoolean();

	private final String target;

	private final Supplier<T> query;

	private @Nullable T result;

	private long readAtNanos;

	/**
	 * @param target what the query waits for, such as "the database". It is named in the
	 * error for a timeout
	 */
	CachedQuery(String target, Supplier<T> query) {
		this.target = target;
		this.query = query;
	}

	/**
	 * Returns the cached result, or runs the query if that result has expired.
	 * @throws RequestFailedException if another request is still running the query after
	 * 5 seconds
	 */
	T get() throws InterruptedException {
		if (!this.lock.tryLock(WAIT_SECONDS, TimeUnit.SECONDS)) {
			throw RequestFailedException.unavailable(this.target + " has not answered for " + WAIT_SECONDS + " s");
		}
		try {
			if (this.invalidated.getAndSet(false) || this.result == null
					|| System.nanoTime() - this.readAtNanos > MAX_AGE_NANOS) {
				this.result = this.query.get();
				this.readAtNanos = System.nanoTime();
			}
			return this.result;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Discards the cached result, and also that of a query that is running now. */
	void invalidate() {
		this.invalidated.set(true);
	}

}
