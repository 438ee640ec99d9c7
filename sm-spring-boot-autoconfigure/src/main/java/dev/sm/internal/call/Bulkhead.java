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
 * Limit on the calls that are under way to one owner, or for one key. Further calls wait
 * in a queue as long as the owner keeps answering, however busy it is. Once it has
 * stalled, only a backlog waits: each waiting call holds a thread of the application,
 * which other keys need. Passive; times are nanoseconds of a monotonic clock. Not
 * thread-safe.
 */
final class Bulkhead<T> {

	/** The longest silence that slow calls can excuse. */
	static final Duration MAX_SILENCE = Duration.ofSeconds(5);

	private final int permits;

	private final int backlog;

	private final long patience;

	private final long maxWait;

	/** When each waiting call came, oldest first. */
	private final Map<T, Long> queue = new LinkedHashMap<>();

	/** When each running call got its permit. */
	private final Map<T, Long> running = new HashMap<>();

	/** The longest time that a call has taken lately. Each further call fades it. */
	private long slowest;

	/** When a permit was last taken or released. */
	private long progressAt;

	/**
	 * @param backlog how many calls may wait without any limit on the time
	 * @param patience the least time without the end of a call that counts as a stall
	 * @param maxWait how long a call may wait for an owner that has not stalled
	 */
	Bulkhead(int permits, int backlog, Duration patience, Duration maxWait) {
		this.permits = permits;
		this.backlog = backlog;
		this.patience = patience.toNanos();
		this.maxWait = maxWait.toNanos();
	}

	Admission admit(T call, long now) {
		if (this.running.size() < this.permits) {
			this.running.put(call, now);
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
	@Nullable T release(T call, long now) {
		long took = now - Objects.requireNonNull(this.running.remove(call));
		this.slowest = Math.max(Math.min(took, MAX_SILENCE.toNanos()), this.slowest - this.slowest / this.permits);
		this.progressAt = now;
		T next = this.queue.keySet().stream().findFirst().orElse(null);
		if (next != null) {
			this.queue.remove(next);
			this.running.put(next, now);
		}
		return next;
	}

	/** Removes and returns the calls beyond the backlog that must not wait any longer. */
	List<T> shed(long now) {
		Predicate<T> overdue = (call) -> hasStalled(now) || now - this.queue.getOrDefault(call, now) >= this.maxWait;
		List<T> refused = this.queue.keySet().stream().skip(this.backlog).takeWhile(overdue).toList();
		refused.forEach(this.queue::remove);
		return refused;
	}

	/** The answers of an overloaded owner come in bursts, with gaps as long as a call. */
	private boolean hasStalled(long now) {
		return now - this.progressAt >= Math.max(this.patience, this.slowest);
	}

	boolean isEmpty() {
		return this.running.isEmpty();
	}

	enum Admission {

		RUN, WAIT, REFUSE

	}

}
