package dev.sm.internal.ownership;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;

/**
 * The listeners and jobs that are running for one ownership of a shard. Each holds a
 * permit in the name of its <em>source</em>, such as "inbox 'mails'". A planned drop
 * {@linkplain #drain() drains} them, without a time limit.
 * <p>
 * If a drain admitted no new work, one long export would stop everything else on its
 * shard. If it admitted all, it might never end. So a source gets a permit during a drain
 * once the oldest running work is long, and has run twice as long as that source's own
 * work takes. The slowest source never gets one, and so the drain ends. Thread-safe.
 */
public final class BackgroundWork {

	/**
	 * Work counts as long after this time. A drain admits nothing beside shorter work.
	 */
	private static final long LONG_WORK_NANOS = Duration.ofSeconds(1).toNanos();

	private final LongSupplier nanoTime;

	/** The open permits, oldest first. */
	private final Set<Permit> running = new LinkedHashSet<>(2);

	/**
	 * How many nanoseconds the last work of each source took. During a drain, an entry
	 * only grows, because sources with mixed durations could otherwise take turns for
	 * ever.
	 */
	private final Map<String, Long> durationsNanos = new HashMap<>(2);

	private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

	private boolean draining;

	private boolean admitsNothingInDrain;

	BackgroundWork(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
	}

	/** Returns a permit, or {@code null} if a drain does not admit the source now. */
	public synchronized @Nullable Permit tryAcquire(String source) {
		return admits(source) ? acquire(source) : null;
	}

	/** Returns a permit for work that is under way already, and so cannot be refused. */
	public synchronized Permit acquire(String source) {
		Permit permit = new Permit(source, this.nanoTime.getAsLong());
		this.running.add(permit);
		return permit;
	}

	public synchronized boolean admits(String source) {
		return !this.draining || admissionDelayNanos(source).equals(OptionalLong.of(0));
	}

	/**
	 * Returns the nanoseconds until a source gets a permit at the earliest, or nothing if
	 * it will get none.
	 */
	public synchronized OptionalLong admissionDelayNanos(String source) {
		if (!this.draining) {
			return OptionalLong.of(0);
		}
		Permit oldest = oldest();
		if (oldest == null || this.drained.isDone() || this.admitsNothingInDrain) {
			return OptionalLong.empty();
		}
		long durationNanos = this.running.stream()
			.filter((permit) -> permit.source.equals(source))
			.mapToLong(Permit::ageNanos)
			.reduce(this.durationsNanos.getOrDefault(source, 0L), Math::max);
		// Guarantee O9: admit shorter work while the drain waits for long work. Otherwise
		// one long job would block all other listeners and jobs of its shard.
		long requiredAgeNanos = Math.max(LONG_WORK_NANOS, 2 * durationNanos);
		return OptionalLong.of(Math.max(0, requiredAgeNanos - oldest.ageNanos()));
	}

	/** Returns the permit of the work that has been running longest, if any runs. */
	public synchronized @Nullable Permit oldest() {
		return this.running.isEmpty() ? null : this.running.iterator().next();
	}

	/**
	 * Begins the drain unless it has begun, and returns a future that completes when no
	 * work is running. Dependent actions must not block.
	 */
	public CompletableFuture<Boolean> drain() {
		synchronized (this) {
			this.draining = true;
		}
		completeIfDrained();
		return this.drained;
	}

	public synchronized boolean isDraining() {
		return this.draining;
	}

	/**
	 * Lets a drain admit nothing more, because the shard was deleted or edited, or a
	 * shutdown will soon cut off all running work.
	 */
	public synchronized void admitNothingInDrain() {
		this.admitsNothingInDrain = true;
	}

	private synchronized void release(Permit permit) {
		if (this.running.remove(permit)) {
			long minDurationNanos = this.draining ? this.durationsNanos.getOrDefault(permit.source, 0L) : 0;
			this.durationsNanos.put(permit.source, Math.max(minDurationNanos, permit.ageNanos()));
		}
	}

	/** Not synchronized, because dependent actions take other locks. */
	private void completeIfDrained() {
		if (isDrained()) {
			this.drained.complete(true);
		}
	}

	private synchronized boolean isDrained() {
		return this.draining && this.running.isEmpty();
	}

	/** Permit of one piece of work. It delays a planned drop until it is closed. */
	public final class Permit implements AutoCloseable {

		private final String source;

		private final long acquiredAtNanos;

		private Permit(String source, long acquiredAtNanos) {
			this.source = source;
			this.acquiredAtNanos = acquiredAtNanos;
		}

		public String source() {
			return this.source;
		}

		public boolean isLong() {
			return ageNanos() >= LONG_WORK_NANOS;
		}

		private long ageNanos() {
			return BackgroundWork.this.nanoTime.getAsLong() - this.acquiredAtNanos;
		}

		@Override
		public void close() {
			release(this);
			completeIfDrained();
		}

	}

}
