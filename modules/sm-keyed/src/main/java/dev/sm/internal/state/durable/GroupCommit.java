package dev.sm.internal.state.durable;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.state.group.Write;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.ReflectionUtils;

/**
 * Group commit for durable states: concurrent updates of one key that have no transaction
 * share one database write. While the row is being written, further updates run their
 * change functions on the value in memory, one at a time, and form the next group. The
 * first caller of a group is its leader. The leader waits for the previous group, and
 * then writes the last value of its own group, and all messages that the group's changes
 * have sent.
 * <p>
 * A change function may have read a value that is not yet committed. Its caller therefore
 * receives neither the result nor the exception of the function until that value has
 * committed. For the same reason, a failed write fails both its own group and the next
 * group, which builds on it. Thread-safe; starts no thread.
 */
final class GroupCommit {

	/** The newest group of each key. A group is removed when its write has ended. */
	private final Map<GroupKey, Group> groups = new ConcurrentHashMap<>();

	private final KeyLocks locks;

	/**
	 * Creates a group commit.
	 * @param locks the locks of the keys. A key's lock is held while a change runs, but
	 * not while its caller waits for the write, so that other updates can join the group
	 */
	GroupCommit(KeyLocks locks) {
		this.locks = locks;
	}

	/**
	 * Runs a change function on the newest value of a key, and blocks until the result
	 * has committed.
	 * @param committedRow returns the row in the table, or {@code null} if the row cannot
	 * be determined without locking it. Called only if the key has no group
	 * @param commit writes and commits the changes of a group. Called only if this thread
	 * becomes the leader of a group
	 * @return false if the change did not run, because {@code committedRow} returned
	 * {@code null}
	 */
	boolean update(StateKey key, Shard shard, Supplier<@Nullable StateRow> committedRow,
			Function<StateRow, Write> change, Consumer<Write> commit) {
		GroupKey groupKey = new GroupKey(key, shard);
		Group latest = null;
		Group newGroup = null;
		try (KeyLocks.Lock _ = this.locks.lock(key, KeyLocks.TIMEOUT)) {
			latest = this.groups.get(groupKey);
			StateRow current = (latest != null) ? latest.latestRow() : committedRow.get();
			if (current == null) {
				return false;
			}
			Write write = change.apply(current);
			if (!write.isEmpty() && (latest == null || !latest.join(write))) {
				newGroup = new Group(latest, write);
				this.groups.put(groupKey, newGroup);
			}
		}
		finally {
			// Guarantee S5: wait for the commit of the group that the change has joined,
			// or whose value it has read. Otherwise a caller could be told "sold out"
			// because of a sale that never commits. An exception from the change is
			// delayed too, and is replaced by the write's exception if the write fails.
			if (newGroup == null && latest != null) {
				awaitCommit(latest);
			}
		}
		if (newGroup != null) {
			writeAsLeader(groupKey, newGroup, latest, commit);
		}
		return true;
	}

	/**
	 * Waits for the previous group, writes the given group, and wakes the threads that
	 * are waiting for that write.
	 */
	private void writeAsLeader(GroupKey groupKey, Group group, @Nullable Group previous, Consumer<Write> commit) {
		try {
			// Guarantee S5: this group builds on the value of the previous group, so it
			// must not commit unless the previous group has committed.
			if (previous != null) {
				awaitCommit(previous);
			}
			// Defer interrupts during the write. An interrupt of the leader's thread
			// would otherwise fail the updates of the whole group.
			InterruptScope.deferDuring(() -> commit.accept(group.seal()));
		}
		catch (Throwable ex) {
			group.failure = ex;
			throw ex;
		}
		finally {
			this.groups.remove(groupKey, group);
			group.ended.countDown();
		}
	}

	/** Waits until a group's write has ended, and rethrows its exception if it failed. */
	private static void awaitCommit(Group group) {
		if (!group.awaitEnd(KeyLocks.TIMEOUT.toSeconds())) {
			throw new QueryTimeoutException("The write of a durable state has not ended within "
					+ KeyLocks.TIMEOUT.toSeconds() + " s, and may still commit. Check the database and its pool");
		}
		Throwable failure = group.failure;
		if (failure != null) {
			ReflectionUtils.rethrowRuntimeException(failure);
		}
	}

	boolean hasGroup(StateKey key, Shard shard) {
		return this.groups.containsKey(new GroupKey(key, shard));
	}

	/**
	 * Makes a transaction wait until all groups of a key have committed or failed. If the
	 * transaction wrote the row first, the writes of those groups would fail their
	 * version check. The caller must hold the key's lock, so that no new group begins.
	 */
	void awaitGroups(StateKey key, Shard shard, TransactionState transaction, int seconds) {
		Group group = this.groups.get(new GroupKey(key, shard));
		if (group == null) {
			return;
		}
		// If a group needs the row of a timer that this transaction has locked, the group
		// and the transaction would wait for each other. The database cannot detect that
		// deadlock, because the transaction waits in memory.
		if (group.setsTimer(transaction.lockedTimers())) {
			throw new CannotAcquireLockException("A transaction has changed a timer, and now needs a key of state '"
					+ key.state() + "' whose updates wait for that timer. Update the state first, or use "
					+ "'schedule' and 'unschedule' inside the change");
		}
		if (!group.awaitEnd(seconds)) {
			throw new CannotAcquireLockException("A key of state '" + key.state() + "' was busy with another write for "
					+ seconds + " s. Check the database and its pool");
		}
	}

	/**
	 * Identifies a key together with one ownership of its shard. If this instance loses
	 * the shard and gets it back, new updates must not build on uncommitted groups from
	 * the earlier ownership.
	 */
	private record GroupKey(StateKey key, Shard shard) {
	}

	/** The updates of one key that are committed together, by one write. */
	private static final class Group {

		/**
		 * Released when this group's write has committed or failed. The latch wakes
		 * threads in their order of arrival, so this group's callers wake before the
		 * leader of the next group. If those callers update the key again immediately,
		 * they may therefore still join the next group before it is written.
		 */
		private final CountDownLatch ended = new CountDownLatch(1);

		/** The exception from this group's write, or {@code null} if there is none. */
		private volatile @Nullable Throwable failure;

		/**
		 * The preceding group, whose write must end before this group is written. It is
		 * {@code null} if there is no such group, or once this group's write has begun.
		 * Changes can join this group only while the field is not {@code null}.
		 */
		private @Nullable Group previous;

		/** The combined result of all changes that have joined so far. */
		private Write write;

		Group(@Nullable Group previous, Write write) {
			this.previous = previous;
			this.write = write;
		}

		/**
		 * Waits until this group's write has ended, and returns false after the timeout.
		 * An interrupt does not end the wait, because the caller must learn whether its
		 * update has committed. The interrupt flag is restored afterwards.
		 */
		boolean awaitEnd(long seconds) {
			try {
				return this.ended.await(seconds, TimeUnit.SECONDS);
			}
			catch (InterruptedException ex) {
				boolean hasEnded = awaitEnd(seconds);
				Thread.currentThread().interrupt();
				return hasEnded;
			}
		}

		/** Returns the row after this group's last change, which may be uncommitted. */
		synchronized StateRow latestRow() {
			return this.write.after();
		}

		/**
		 * Adds the result of a change to this group. Returns false, and adds nothing, if
		 * the group is already being written.
		 */
		synchronized boolean join(Write next) {
			if (this.previous != null) {
				this.write.outbox().addAll(next.outbox());
				this.write.receipts().addAll(next.receipts());
				this.write = new Write(this.write.before(), next.after(), this.write.outbox(), this.write.receipts());
			}
			return this.previous != null;
		}

		/** Stops further changes from joining, and returns the data to write. */
		synchronized Write seal() {
			this.previous = null;
			return this.write;
		}

		/** Whether this group, or a preceding group, sets any of the given timers. */
		synchronized boolean setsTimer(Set<String> timers) {
			return this.write.outbox().setsTimer(timers) || (this.previous != null && this.previous.setsTimer(timers));
		}

	}

}
