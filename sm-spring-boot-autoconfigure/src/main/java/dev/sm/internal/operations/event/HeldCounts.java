package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;

import dev.sm.event.ShardEvent;

/**
 * Counter of the shards that this instance gains and loses, so that many changes are
 * logged as one. Thread-safe.
 */
final class HeldCounts {

	/** The time without a change after which counts are logged. */
	private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

	private final Map<String, Count> services = new TreeMap<>();

	synchronized void count(ShardEvent event, long nowEpochMillis) {
		Count count = this.services.computeIfAbsent(event.service(), (any) -> new Count());
		if (event.kind() == ShardEvent.Kind.ACQUIRED) {
			count.taken++;
			count.held.add(event.shard());
		}
		else {
			count.dropped++;
			count.held.remove(event.shard());
		}
		count.changedAtEpochMillis = nowEpochMillis;
	}

	synchronized boolean holds(String service, String shard) {
		Count count = this.services.get(service);
		return count != null && count.held.contains(shard);
	}

	/**
	 * Returns the messages to log now.
	 * @param nowEpochMillis the time in milliseconds since 1970
	 */
	synchronized List<String> takeMessages(long nowEpochMillis) {
		List<String> messages = new ArrayList<>();
		this.services.forEach((service, count) -> {
			if (count.isUnlogged() && nowEpochMillis - count.changedAtEpochMillis >= SETTLE_TIME.toMillis()) {
				StringJoiner changes = new StringJoiner(", ");
				if (count.taken > 0) {
					changes.add("gained " + count.taken);
				}
				if (count.dropped > 0) {
					changes.add("handed over " + count.dropped);
				}
				messages.add("Service '" + service + "': this instance holds " + Activity.shards(count.held.size())
						+ " (" + changes + ")");
				count.taken = 0;
				count.dropped = 0;
			}
		});
		return messages;
	}

	synchronized boolean isBusy() {
		return this.services.values().stream().anyMatch(Count::isUnlogged);
	}

	/** Counted changes of one service. */
	private static final class Count {

		private final Set<String> held = new HashSet<>();

		private int taken;

		private int dropped;

		private long changedAtEpochMillis;

		private boolean isUnlogged() {
			return this.taken + this.dropped > 0;
		}

	}

}
