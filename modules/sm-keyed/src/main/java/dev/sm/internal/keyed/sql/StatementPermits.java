package dev.sm.internal.keyed.sql;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many {@linkplain SharedStatement shared statements} run concurrently. The
 * wait for a permit is the time in which a group collects its rows. Thread-safe.
 */
public final class StatementPermits {

	/**
	 * How long a group waits before the running statements lose their permits. Statements
	 * that wait for a lock or on a dead connection would otherwise block all later
	 * groups.
	 */
	private static final Duration MAX_WAIT = Duration.ofMillis(100);

	/** A statement takes one permit for so many rows. */
	private static final int ROWS_PER_PERMIT = 3;

	private final Semaphore available;

	private final int maxPerStatement;

	private final Duration maxWait;

	private final Set<Permit> taken = ConcurrentHashMap.newKeySet();

	public StatementPermits(int count) {
		this(count, MAX_WAIT);
	}

	public StatementPermits(int count, Duration maxWait) {
		this.maxWait = maxWait;
		this.available = new Semaphore(count, true);
		this.maxPerStatement = Math.max(1, count / 2);
	}

	/**
	 * Waits until a statement may run. A statement with many rows takes up to half of all
	 * permits, because under load, a few large statements cost less than many small ones.
	 * An interrupt ends the wait, and stays set.
	 */
	Permit acquire(int expectedRows) {
		int count = Math.clamp(expectedRows / ROWS_PER_PERMIT, 1, this.maxPerStatement);
		try {
			while (!this.available.tryAcquire(count, this.maxWait.toMillis(), TimeUnit.MILLISECONDS)) {
				this.taken.forEach(Permit::close);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return new Permit(0);
		}
		Permit permit = new Permit(count);
		this.taken.add(permit);
		return permit;
	}

	int available() {
		return this.available.availablePermits();
	}

	/** What one statement has taken. Only the first call of {@link #close} returns it. */
	final class Permit implements AutoCloseable {

		private final int count;

		private Permit(int count) {
			this.count = count;
		}

		@Override
		public void close() {
			if (StatementPermits.this.taken.remove(this)) {
				StatementPermits.this.available.release(this.count);
			}
		}

	}

}
