package dev.sm.internal.state.writebehind;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the shards that may have lost updates of write-behind states, because their
 * former owner crashed or lost its session before its final write. The log, the health
 * indicator and a metric report them. Thread-safe.
 */
public final class StateLosses {

	private static final Logger logger = LoggerFactory.getLogger(StateLosses.class);

	/** How many of the latest affected shards are remembered by name. */
	private static final int MAX_RECENT = 20;

	private final Deque<String> recent = new ArrayDeque<>();

	private long count;

	/** The value of {@link #count} at the last warning in the log. */
	private long loggedCount;

	/** Records that this instance has taken over a shard that may have lost updates. */
	synchronized void record(Shard shard) {
		this.count++;
		this.recent.addLast(shard.service() + "/" + shard.id());
		if (this.recent.size() > MAX_RECENT) {
			this.recent.removeFirst();
		}
	}

	/**
	 * Logs a warning for the shards that were recorded since the last call. It is one
	 * line for all of them, because a crash may affect thousands of shards.
	 */
	public synchronized void logNewLosses() {
		long added = this.count - this.loggedCount;
		if (added > 0) {
			logger.warn(
					"The write-behind states of {} shards may have lost their last updates, because the former owner "
							+ "crashed or lost its session. Among them: {}. Use 'durable' where that must not happen",
					added, this.recent.stream().skip(Math.max(0, this.recent.size() - added)).toList());
			this.loggedCount = this.count;
		}
	}

	/**
	 * Returns how often this instance has taken over a shard that may have lost updates,
	 * since its start.
	 */
	public synchronized long count() {
		return this.count;
	}

	/**
	 * Returns the latest shards that may have lost updates, each as {@code service/id},
	 * oldest first.
	 */
	public synchronized List<String> recent() {
		return List.copyOf(this.recent);
	}

}
