package dev.sm.internal.job.machine;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * A priority queue that has each job at most once, ordered by a time. Jobs with equal
 * times keep the order in which they were added.
 *
 * @param <T> the type of the times: {@code Long} for monotonic, {@code Instant} for wall
 */
final class JobQueue<T extends Comparable<T>> {

	private final TreeSet<Item<T>> queue = new TreeSet<>(
			Comparator.<Item<T>, T>comparing(Item::time).thenComparingLong(Item::arrival));

	private final Map<ShardJob, Item<T>> items = new HashMap<>();

	/** The time that stands for "not in the queue"; later than any other. */
	private final T never;

	private long arrivals;

	JobQueue(T never) {
		this.never = never;
	}

	/** Adds a job or moves it to another time. The time {@link #never} removes it. */
	void set(ShardJob job, T time) {
		Item<T> old = this.items.remove(job);
		if (old != null) {
			this.queue.remove(old);
		}
		if (!time.equals(this.never)) {
			Item<T> item = new Item<>(time, this.arrivals, job);
			this.arrivals++;
			this.items.put(job, item);
			this.queue.add(item);
		}
	}

	T earliestTime() {
		return this.queue.isEmpty() ? this.never : this.queue.first().time();
	}

	@Nullable ShardJob first() {
		return this.queue.isEmpty() ? null : this.queue.first().job();
	}

	List<ShardJob> first(int count) {
		return this.queue.stream().limit(count).map(Item::job).toList();
	}

	/** Removes each job whose time has come, and passes it to an action. */
	void drainDue(T now, Consumer<ShardJob> action) {
		while (earliestTime().compareTo(now) <= 0) {
			ShardJob job = this.queue.first().job();
			set(job, this.never);
			action.accept(job);
		}
	}

	private record Item<T>(T time, long arrival, ShardJob job) {
	}

}
