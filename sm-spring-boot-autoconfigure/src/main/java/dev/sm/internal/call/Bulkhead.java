package dev.sm.internal.call;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Limit on the calls that are under way to one owner, or for one key. Further calls wait
 * in a queue as long as the owner keeps answering, however busy it is. Once it has
 * stalled, only a backlog waits: each waiting call holds a thread of the application,
 * which other keys need. Passive; times are nanoseconds of a monotonic clock. Not
 * thread-safe.
 */
final class Bulkhead<T> {

	private final int permits;

	private final int backlog;

	private final long maxSilence;

	private final long maxWait;

	/** When each waiting call came, oldest first. */
	private final Map<T, Long> queue = new LinkedHashMap<>();

	private int running;

	/** When a permit was last taken or released. */
	private long progressAt;

	/**
	 * @param backlog how many calls may wait without any limit on the time
	 * @param maxSilence after this long without the end of a call, the owner has stalled
	 * @param maxWait how long a call may wait for an owner that has not stalled
	 */
	Bulkhead(int permits, int backlog, Duration maxSilence, Duration maxWait) {
		this.permits = permits;
		this.backlog = backlog;
		this.maxSilence = maxSilence.toNanos();
		this.maxWait = maxWait.toNanos();
	}

	Admission admit(T call, long now) {
		if (this.running < this.permits) {
			this.running++;
			this.progressAt = now;
			return Admission.RUN;
		}
		if (this.queue.size() >= this.backlog && hasStalled(now)) {
			return Admission.REFUSE;
		}
		this.queue.put(call, now);
		return Admission.WAIT;
	}

	/** Releases a permit, and returns the waiting call that gets it, if any. */
	@Nullable T release(long now) {
		this.progressAt = now;
		T next = this.queue.keySet().stream().findFirst().orElse(null);
		this.queue.remove(next);
		this.running -= (next == null) ? 1 : 0;
		return next;
	}

	/** Removes and returns the calls beyond the backlog that must not wait any longer. */
	List<T> shed(long now) {
		List<T> refused = this.queue.entrySet()
			.stream()
			.skip(this.backlog)
			.takeWhile((waiting) -> hasStalled(now) || now - waiting.getValue() >= this.maxWait)
			.map(Map.Entry::getKey)
			.toList();
		refused.forEach(this.queue::remove);
		return refused;
	}

	private boolean hasStalled(long now) {
		return now - this.progressAt >= this.maxSilence;
	}

	boolean isEmpty() {
		return this.running == 0;
	}

	enum Admission {

		RUN, WAIT, REFUSE

	}

}
