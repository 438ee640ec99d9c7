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
final class Recent<T> {

	private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(3);

	private static final int WAIT_SECONDS = 5;

	private final Lock lock = new ReentrantLock();

	private final AtomicBoolean forgotten = new AtomicBoolean();

	private final String source;

	private final Supplier<T> reader;

	private @Nullable T state;

	private long readAtNanos;

	/**
	 * @param source whom the reader asks, such as "the database"
	 */
	Recent(String source, Supplier<T> reader) {
		this.source = source;
		this.reader = reader;
	}

	T get() throws InterruptedException {
		if (!this.lock.tryLock(WAIT_SECONDS, TimeUnit.SECONDS)) {
			throw RequestFailedException.unavailable(this.source + " has not answered for " + WAIT_SECONDS + " s");
		}
		try {
			if (this.forgotten.getAndSet(false) || this.state == null
					|| System.nanoTime() - this.readAtNanos > MAX_AGE_NANOS) {
				this.state = this.reader.get();
				this.readAtNanos = System.nanoTime();
			}
			return this.state;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Makes the next request read again, even if one is reading now. */
	void forget() {
		this.forgotten.set(true);
	}

}
