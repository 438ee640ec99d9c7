package dev.sm.internal.call;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Limits the concurrent calls to one owner, or for one key. A call without a permit waits
 * in a queue. The first calls of the queue, the backlog, may always wait. Those behind
 * them are refused after a maximum wait, or as soon as the owner has stalled, which means
 * that no call has ended for a while. Otherwise a frozen owner would block all threads of
 * the application, also those that other keys need. This class only decides, and never
 * blocks. Times are nanoseconds of a monotonic clock. Not thread-safe.
 */
final class Bulkhead<T> {

	/**
	 * The upper limit of the stall timeout, which grows when calls are slow. An owner
	 * that ends no call for this long has stalled, however slow its calls were before.
	 */
	static final Duration MAX_STALL_TIMEOUT = Duration.ofSeconds(5);

	/** A call that takes longer ends the use of {@link #maxPermits}. */
	static final Duration QUICK_CALL = Duration.ofMillis(100);

	/** How many calls may always run at the same time. */
	private final int permits;

	/**
	 * How many calls may run while they end quickly and others wait. The updates of a hot
	 * key share their commits, so its throughput grows with the calls that reach it.
	 */
	private final int maxPermits;

	private final int backlog;

	private final long minStallTimeoutNanos;

	private final long maxWaitNanos;

	/** The waiting calls, oldest first, each with the time of its arrival. */
	private final Map<T, Long> queuedSinceNanos = new LinkedHashMap<>();

	/** The calls that hold a permit, each with the time at which it got it. */
	private final Map<T, Long> runningSinceNanos = new HashMap<>();

	/**
	 * The duration of the slowest recent call. It decays with each call that ends, so
	 * that one slow call does not lengthen the stall timeout for ever.
	 */
	private long slowestCallNanos;

	/** The present limit, from {@link #permits} to {@link #maxPermits}. */
	private int limit;

	/** When a permit was last taken or released. */
	private long lastProgressAtNanos;

	/**
	 * @param backlog how many calls at the head of the queue are never refused
	 * @param minStallTimeout the owner has stalled if no call ends for this long, or for
	 * as long as its slowest recent call took, whichever is longer
	 * @param maxWait how long a call behind the backlog may wait for an owner that has
	 * not stalled
	 */
	Bulkhead(int permits, int maxPermits, int backlog, Duration minStallTimeout, Duration maxWait) {
		this.permits = permits;
		this.maxPermits = maxPermits;
		this.limit = permits;
		this.backlog = backlog;
		this.minStallTimeoutNanos = minStallTimeout.toNanos();
		this.maxWaitNanos = maxWait.toNanos();
	}

	/** Gives a new call a permit, queues it, or refuses it. */
	Admission admit(T call, long nowNanos) {
		if (this.runningSinceNanos.size() < this.limit) {
			this.runningSinceNanos.put(call, nowNanos);
			this.lastProgressAtNanos = nowNanos;
			return Admission.RUN;
		}
		// Guarantee R4: each queued call may block a thread of the application, so the
		// queue of a frozen owner must not grow beyond the backlog.
		if (this.queuedSinceNanos.size() >= backlog() && hasStalled(nowNanos)) {
			return Admission.REFUSE;
		}
		this.queuedSinceNanos.put(call, nowNanos);
		return Admission.WAIT;
	}

	/** Releases a permit, and returns the waiting call that gets it, if any. */
	@Nullable T release(T call, long nowNanos) {
		long tookNanos = Math.min(nowNanos - Objects.requireNonNull(this.runningSinceNanos.remove(call)),
				MAX_STALL_TIMEOUT.toNanos());
		this.slowestCallNanos = Math.max(tookNanos, this.slowestCallNanos - this.slowestCallNanos / this.permits);
		this.lastProgressAtNanos = nowNanos;
		if (tookNanos > QUICK_CALL.toNanos()) {
			this.limit = this.permits;
		}
		else if (!this.queuedSinceNanos.isEmpty()) {
			this.limit = Math.min(this.limit + 1, this.maxPermits);
		}
		if (this.runningSinceNanos.size() >= this.limit) {
			return null;
		}
		T next = this.queuedSinceNanos.keySet().stream().findFirst().orElse(null);
		if (next != null) {
			this.queuedSinceNanos.remove(next);
			this.runningSinceNanos.put(next, nowNanos);
		}
		return next;
	}

	/** Removes and returns the calls beyond the backlog that must not wait any longer. */
	List<T> shed(long nowNanos) {
		Predicate<T> overdue = (call) -> hasStalled(nowNanos)
				|| nowNanos - this.queuedSinceNanos.getOrDefault(call, nowNanos) >= this.maxWaitNanos;
		List<T> refused = this.queuedSinceNanos.keySet().stream().skip(backlog()).takeWhile(overdue).toList();
		refused.forEach(this.queuedSinceNanos::remove);
		return refused;
	}

	/** Calls beyond the usual permits block threads too, and so shorten the backlog. */
	private int backlog() {
		return this.backlog - Math.max(0, this.runningSinceNanos.size() - this.permits);
	}

	/**
	 * Whether no permit has been taken or released for the stall timeout. That is at
	 * least as long as the slowest recent call: an overloaded owner answers in bursts,
	 * and the gaps between them would otherwise look like a stall.
	 */
	private boolean hasStalled(long nowNanos) {
		return nowNanos - this.lastProgressAtNanos >= Math.max(this.minStallTimeoutNanos, this.slowestCallNanos);
	}

	boolean isEmpty() {
		return this.runningSinceNanos.isEmpty();
	}

	/** What a new call does: run with a permit, wait in the queue, or fail. */
	enum Admission {

		RUN, WAIT, REFUSE

	}

}
