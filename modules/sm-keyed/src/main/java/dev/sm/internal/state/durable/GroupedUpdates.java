package dev.sm.internal.state.durable;

import java.util.function.Function;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.state.group.SharedWrites;
import dev.sm.internal.state.group.Write;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.live.LiveObjects;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateCache.Access;
import dev.sm.internal.state.table.StateCache.CachedRow;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Updates durable states outside a transaction. The concurrent updates of one key are
 * {@linkplain GroupCommit combined into one write}, which then {@linkplain SharedWrites
 * shares a commit} with the writes of other keys. Thread-safe.
 */
final class GroupedUpdates {

	private final JdbcStateTable table;

	private final StateCache cache;

	/** Used to discard the live objects of a key when its write does not commit. */
	private final LiveObjects liveObjects;

	private final KeyLocks locks;

	/**
	 * Ensures that only one non-transactional update of a key at a time falls back to a
	 * transaction that locks the row. The other updates wait for this lock, and then
	 * retry the group commit.
	 */
	private final KeyLocks fallbackLocks = new KeyLocks();

	private final GroupCommit groups;

	private final SharedWrites sharedWrites;

	private final TransactionalUpdates transactional;

	GroupedUpdates(JdbcStateTable table, StateCache cache, LiveObjects liveObjects, KeyLocks locks, GroupCommit groups,
			SharedWrites sharedWrites, TransactionalUpdates transactional) {
		this.table = table;
		this.cache = cache;
		this.liveObjects = liveObjects;
		this.locks = locks;
		this.groups = groups;
		this.sharedWrites = sharedWrites;
		this.transactional = transactional;
	}

	/**
	 * Updates a key through the group commit, which holds no connection while a change
	 * function runs. The group commit cannot be used while a transaction is writing the
	 * key, or while the last write of the key is in doubt. In that case, one update at a
	 * time falls back to a transaction that locks the row, and the other updates retry
	 * the group commit afterwards. If all updates fell back, each would find the previous
	 * transaction still writing, and a busy key would never return to group commits.
	 */
	void update(StateKey key, Shard shard, Expiry expiry, Function<StateRow, Write> change) {
		while (!this.groups.update(key, shard, () -> committedRow(key, shard, expiry), change,
				(write) -> commit(key, shard, expiry, write))) {
			try (KeyLocks.Lock _ = this.fallbackLocks.lock(key, KeyLocks.TIMEOUT)) {
				if (needsFallback(key, shard)) {
					this.transactional.updateInOwnTransaction(key, shard, expiry, change);
					return;
				}
			}
		}
	}

	/**
	 * Whether an update must fall back to a transaction, because another transaction is
	 * writing the key or the last write is in doubt. The cache does not distinguish the
	 * write of a group from the write of a transaction. This method therefore checks for
	 * a group first, and holds the key's lock so that no new group can begin.
	 */
	private boolean needsFallback(StateKey key, Shard shard) {
		try (KeyLocks.Lock _ = this.locks.lock(key, KeyLocks.TIMEOUT)) {
			return !this.groups.hasGroup(key, shard) && !canReadWithoutLock(key);
		}
	}

	/**
	 * Whether a key's committed row can be known without locking it: no write of the key
	 * is in progress, and none has an unknown outcome.
	 */
	private boolean canReadWithoutLock(StateKey key) {
		return !this.cache.isBeingWritten(key) && !this.cache.isInDoubt(key);
	}

	/**
	 * Returns a key's committed row from the cache or the table, or {@code null} if it
	 * cannot be known without locking the row.
	 */
	private @Nullable StateRow committedRow(StateKey key, Shard shard, Expiry expiry) {
		if (!canReadWithoutLock(key)) {
			return null;
		}
		StateRow cached = this.cache.get(key, shard);
		// The cleanup has probably deleted an expired row. On MySQL, a write that expects
		// that row would make its whole group retry.
		boolean usable = cached != null && (cached.json == null || !expiry.hasExpired(cached));
		return usable ? cached : this.cache.load(key, shard, () -> this.table.read(key));
	}

	/** Commits the result of a key's updates, and tells the cache the outcome. */
	private void commit(StateKey key, Shard shard, Expiry expiry, Write write) {
		Access access = this.cache.beginWrite(key);
		Outcome outcome = Outcome.UNKNOWN;
		try {
			// A listener may receive its message before the commit returns on this
			// thread, and must not read a stale value from the cache.
			if (!write.outbox().isEmpty()) {
				this.cache.invalidate(key);
			}
			if (!store(key, shard, write) && !storeAfterCleanup(key, shard, expiry, write)) {
				// Nothing was written, so do not mark the key as in doubt. Otherwise the
				// next read would lock the row, and so insert an empty row for a key that
				// may just have been deleted from the table on purpose.
				outcome = Outcome.ROLLED_BACK;
				// If the next owner has changed the row, the call must go to that owner.
				this.table.requireLatestOwner(shard);
				throw TransactionalUpdates.conflict(key);
			}
			outcome = Outcome.COMMITTED;
		}
		finally {
			this.cache.endWrite(access, outcome, new CachedRow(shard, write.after(), true));
			if (outcome != Outcome.COMMITTED) {
				this.liveObjects.discard(shard, key.key());
			}
		}
	}

	/**
	 * Commits a write, and returns false if the table no longer contains the row that its
	 * change started from.
	 */
	private boolean store(StateKey key, Shard shard, Write write) {
		return this.sharedWrites.commit(key, shard, write) || storeAlone(key, shard, write);
	}

	/**
	 * Commits a write that its group has not stored. It waits for the locks that the
	 * group has skipped, and throws if the shard has a later owner.
	 */
	private boolean storeAlone(StateKey key, Shard shard, Write write) {
		// Guarantee S5: the messages must commit together with the new value. Otherwise a
		// failure could store one without the other.
		return this.table.fence().inInternalTransaction(shard, () -> {
			if (!write.staysAbsent() && !this.table.replaceWithTimeout(key, write.before(), write.after())) {
				return false;
			}
			this.table.insertReceipts(write.receipts());
			write.outbox().write((int) KeyLocks.TIMEOUT.toSeconds());
			return true;
		});
	}

	/**
	 * Inserts the row anew if the former one had expired, because the cleanup may have
	 * deleted it. Any other missing row was deleted on purpose, and must not be
	 * recreated. This must not share a transaction with the failed update. On MySQL, that
	 * update has locked a gap, and two inserts into that gap would deadlock.
	 */
	private boolean storeAfterCleanup(StateKey key, Shard shard, Expiry expiry, Write write) {
		return expiry.hasExpired(write.before())
				&& store(key, shard, new Write(StateRow.ABSENT, write.after(), write.outbox(), write.receipts()));
	}

}
