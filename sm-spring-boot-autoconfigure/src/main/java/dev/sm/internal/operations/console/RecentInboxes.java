package dev.sm.internal.operations.console;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import dev.sm.internal.operations.operator.OperatorService.AllInboxes;
import dev.sm.internal.operations.operator.RequestFailedException;
import org.jspecify.annotations.Nullable;

/**
 * The state of the inboxes, which all browsers share for a few seconds. One request at a
 * time reads it, so a database that hangs costs one thread and one connection.
 * Thread-safe.
 */
final class RecentInboxes {

	private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(3);

	private static final int WAIT_SECONDS = 5;

	private final Lock lock = new ReentrantLock();

	private final Supplier<AllInboxes> reader;

	private @Nullable AllInboxes state;

	private long readAt;

	RecentInboxes(Supplier<AllInboxes> reader) {
		this.reader = reader;
	}

	AllInboxes get() throws InterruptedException {
		if (!this.lock.tryLock(WAIT_SECONDS, TimeUnit.SECONDS)) {
			throw RequestFailedException.unavailable("the database has not answered for " + WAIT_SECONDS + " s");
		}
		try {
			if (this.state == null || System.nanoTime() - this.readAt > MAX_AGE_NANOS) {
				this.state = this.reader.get();
				this.readAt = System.nanoTime();
			}
			return this.state;
		}
		finally {
			this.lock.unlock();
		}
	}

}
