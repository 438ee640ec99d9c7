package dev.sm.internal.ownership.participant;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

import dev.sm.internal.ownership.view.NextDeadline;
import org.jspecify.annotations.Nullable;

/**
 * The shards that pause before their next add, ordered by the end of the pause. Thousands
 * of devices can be offline, so a step must not visit them all.
 */
final class Pauses {

	private final Map<LocalShard, Pause> byShard = new HashMap<>();

	private final NavigableSet<Pause> byEnd = new TreeSet<>();

	void begin(LocalShard local, long untilNanos) {
		cancel(local);
		Pause pause = new Pause(local, untilNanos);
		this.byShard.put(local, pause);
		this.byEnd.add(pause);
	}

	void cancel(LocalShard local) {
		Pause pause = this.byShard.remove(local);
		if (pause != null) {
			this.byEnd.remove(pause);
		}
	}

	boolean contains(LocalShard local) {
		return this.byShard.containsKey(local);
	}

	/** Removes and returns a shard whose pause is over, if there is one. */
	@Nullable LocalShard pollDue(long nowNanos) {
		if (this.byEnd.isEmpty() || nowNanos - this.byEnd.first().untilNanos() < 0) {
			return null;
		}
		LocalShard local = this.byEnd.first().local();
		cancel(local);
		return local;
	}

	void wake(NextDeadline wakeUp) {
		if (!this.byEnd.isEmpty()) {
			wakeUp.at(this.byEnd.first().untilNanos());
		}
	}

	private record Pause(LocalShard local, long untilNanos) implements Comparable<Pause> {

		@Override
		public int compareTo(Pause other) {
			return (this.untilNanos != other.untilNanos) ? Long.signum(this.untilNanos - other.untilNanos)
					: this.local.id().compareTo(other.local.id());
		}

	}

}
