package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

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

	/**
	 * So many statements may run concurrently under any load. The semaphore has this many
	 * units for each permit.
	 */
	private static final int MIN_STATEMENTS = 3;

	/** Up to so many callers for each permit, a statement takes only one permit. */
	private static final int CALLERS_PER_PERMIT = 2;

	private final int count;

	private final Duration maxWait;

	private final Semaphore available;

	private final Set<Permit> taken = ConcurrentHashMap.newKeySet();

	/** The threads that are running a statement or waiting for one. */
	private final AtomicInteger callers;

	public StatementPermits(int count) {
		this(count, MAX_WAIT);
	}

	public StatementPermits(int count, Duration maxWait) {
		this(count, maxWait, new AtomicInteger());
	}

	private StatementPermits(int count, Duration maxWait, AtomicInteger callers) {
		this.count = count;
		this.maxWait = maxWait;
		this.available = new Semaphore(MIN_STATEMENTS * count, true);
		this.callers = callers;
	}

	/**
	 * Returns as many permits again, for statements that must not wait for those of this
	 * object. Both count their callers together.
	 */
	public StatementPermits sibling() {
		return new StatementPermits(this.count, this.maxWait, this.callers);
	}

	void addCallers(int difference) {
		this.callers.addAndGet(difference);
	}

	/**
	 * Waits until a statement may run. The more callers there are, the more it takes, up
	 * to a third of all permits, because a few large statements cost less than many small
	 * ones. An interrupt ends the wait, and stays set.
	 */
	Permit acquire() {
		int units = MIN_STATEMENTS * this.callers.get() / (CALLERS_PER_PERMIT * this.count);
		int weight = Math.max(MIN_STATEMENTS, Math.min(units, this.count));
		try {
			while (!this.available.tryAcquire(weight, this.maxWait.toMillis(), TimeUnit.MILLISECONDS)) {
				this.taken.forEach(Permit::close);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return new Permit(0);
		}
		Permit permit = new Permit(weight);
		this.taken.add(permit);
		return permit;
	}

	/** What one statement has taken. Only the first call of {@link #close} returns it. */
	final class Permit implements AutoCloseable {

		private final int weight;

		private Permit(int weight) {
			this.weight = weight;
		}

		@Override
		public void close() {
			if (StatementPermits.this.taken.remove(this)) {
				StatementPermits.this.available.release(this.weight);
			}
		}

	}

}
