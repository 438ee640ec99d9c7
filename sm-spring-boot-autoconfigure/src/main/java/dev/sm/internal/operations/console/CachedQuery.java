package dev.sm.internal.operations.console;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import dev.sm.internal.operations.operator.RequestFailedException;
import org.jspecify.annotations.Nullable;

/**
 * A costly answer, which all browsers share for a few seconds. One request at a time
 * reads it, so a database that hangs costs one thread and one connection. Thread-safe.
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
	 * @param target whom the reader asks, such as "the database"
	 */
	CachedQuery(String target, Supplier<T> query) {
		this.target = target;
		this.query = query;
	}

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

	/** Makes the next request read again, even if one is reading now. */
	void invalidate() {
		this.invalidated.set(true);
	}

}
