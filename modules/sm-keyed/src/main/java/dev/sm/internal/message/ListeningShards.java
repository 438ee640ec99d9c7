package dev.sm.internal.message;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.ownership.BackgroundWork;
import dev.sm.internal.ownership.BackgroundWork.Permit;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.TrackedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The shards for which this instance delivers messages. A shard is added once its handler
 * has taken it, is opened for listeners by the next poll, and is removed when it is
 * dropped. While a planned drop waits, the shard's {@link BackgroundWork} decides which
 * inboxes go on. Thread-safe.
 */
public final class ListeningShards {

	private final Map<FixedShard, ListeningShard> shards = new HashMap<>();

	/** The total number of shards, according to the shard that was added last. */
	private int shardCount = 1;

	private long addCount;

	private boolean starting;

	/**
	 * Sets whether the application is still starting. No shard is opened until it is not.
	 */
	synchronized void setStarting(boolean starting) {
		this.starting = starting;
	}

	/**
	 * Returns the shards that are still owned and wait for {@link ListeningShard#open};
	 * none while the application is starting.
	 */
	synchronized List<ListeningShard> unopened() {
		return this.shards.values()
			.stream()
			.filter((each) -> !this.starting && !each.opened && each.shard.isValid())
			.toList();
	}

	synchronized void add(ManagedShard shard) {
		this.shardCount = shard.count();
		this.addCount++;
		this.shards.put(idOf(shard), new ListeningShard(shard, this.addCount));
	}

	/** Lets no further listener start for a shard. */
	synchronized void remove(ManagedShard shard) {
		ListeningShard listeningShard = this.shards.remove(idOf(shard));
		if (listeningShard != null) {
			listeningShard.removed = true;
		}
	}

	private static FixedShard idOf(ManagedShard shard) {
		return new FixedShard(Integer.parseInt(shard.id()), shard.count());
	}

	/**
	 * Returns the shards for which listeners may run, sorted by id. While the number of
	 * shards changes, only those under the latest number are returned.
	 */
	public List<FixedShard> openShards() {
		return shardsThat(ListeningShard::isOpen);
	}

	/** Returns those of the {@link #openShards()} for which an inbox may deliver now. */
	List<FixedShard> shardsThatAdmit(String inbox) {
		return shardsThat((listeningShard) -> listeningShard.admits(inbox));
	}

	private synchronized List<FixedShard> shardsThat(Predicate<ListeningShard> condition) {
		return this.shards.entrySet()
			.stream()
			.filter((entry) -> entry.getKey().count() == this.shardCount && condition.test(entry.getValue()))
			.map(Map.Entry::getKey)
			.sorted(Comparator.comparingInt(FixedShard::id))
			.toList();
	}

	synchronized boolean isEmpty() {
		return this.shards.isEmpty();
	}

	/** Returns how often a shard was added so far. See {@link #find} for its use. */
	public synchronized long addCount() {
		return this.addCount;
	}

	/**
	 * Returns the ownership under which the rows of a key may be delivered.
	 * @param addsBeforeRead the result of {@link #addCount()} from before the rows were
	 * read. If the key's shard was added after that, the rows may be stale, because its
	 * previous owner may have handled them in between
	 * @return {@code null} if the key's shard is not here, is not opened yet, or was
	 * added after the read
	 */
	public synchronized @Nullable ListeningShard find(String key, long addsBeforeRead) {
		ListeningShard listeningShard = this.shards.get(FixedShard.of(key, this.shardCount));
		return (listeningShard != null && listeningShard.opened && listeningShard.addNumber <= addsBeforeRead)
				? listeningShard : null;
	}

	/** One period in which this instance owns a shard, from its add to its drop. */
	public static final class ListeningShard {

		final ManagedShard shard;

		/**
		 * The shard as it is passed to listeners. It is a separate view, because a job is
		 * repeated if it may have seen its shard lost, and what a listener sees must not
		 * count for that.
		 */
		public final Shard view;

		/** The value of {@link #addCount()} just after this shard was added. */
		private final long addNumber;

		/**
		 * When this instance learned that the previous owner had crashed, in milliseconds
		 * since 1970; {@link Long#MIN_VALUE} if there was no crash. Rows that were due by
		 * then may have caused it.
		 */
		volatile long crashedAtEpochMillis;

		private volatile boolean opened;

		private volatile boolean removed;

		private ListeningShard(ManagedShard shard, long addNumber) {
			this.shard = shard;
			this.view = new TrackedShard(shard);
			this.addNumber = addNumber;
		}

		/**
		 * Lets listeners run for this shard.
		 * @param crashedAtEpochMillis see {@link #crashedAtEpochMillis}
		 */
		void open(long crashedAtEpochMillis) {
			this.crashedAtEpochMillis = crashedAtEpochMillis;
			this.opened = true;
		}

		private boolean isOpen() {
			return this.opened && !this.removed && this.shard.isValid();
		}

		/** Whether a listener of an inbox may start now. */
		boolean admits(String inbox) {
			// Guarantee O9: each inbox is a separate source of work. Otherwise all
			// inboxes would stop while a move waits for one slow listener.
			return isOpen() && this.shard.backgroundWork().admits(sourceOf(inbox));
		}

		/**
		 * Returns the permit for a task of an inbox, or {@code null} if none may start
		 * now.
		 */
		@Nullable Permit tryAcquire(String inbox) {
			return isOpen() ? this.shard.backgroundWork().tryAcquire(sourceOf(inbox)) : null;
		}

		private static String sourceOf(String inbox) {
			return "inbox '" + inbox + "'";
		}

	}

}
