package dev.sm.internal.coordination.local;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.EntryTable;
import dev.sm.internal.coordination.SessionLease;
import org.jspecify.annotations.Nullable;

/**
 * State of one local store: keys, sessions and the latest changes. It is passive, without
 * a clock: time is a reading of one monotonic clock in nanoseconds. Each call first ends
 * the expired sessions, so their keys are never visible. Not thread-safe.
 */
final class LocalState {

	private final EntryTable entries;

	private final Map<String, SessionLease> sessions = new HashMap<>();

	/**
	 * Creates an empty store.
	 * @param revisions returns a larger number each time
	 * @param historyCapacity the maximum size of the stored changes, in characters
	 */
	LocalState(LongSupplier revisions, int historyCapacity) {
		this.entries = new EntryTable(historyCapacity, revisions.getAsLong(), (last) -> revisions.getAsLong());
	}

	void openSession(String id, long ttlNanos, long nowNanos) {
		expire(nowNanos);
		if (this.sessions.putIfAbsent(id, new SessionLease(ttlNanos, nowNanos + ttlNanos)) != null) {
			throw new IllegalArgumentException("session id '" + id + "' is already in use");
		}
	}

	void renewSession(String id, long nowNanos) {
		expire(nowNanos);
		if (this.sessions.computeIfPresent(id, (same, lease) -> lease.renewed(nowNanos)) == null) {
			throw new SessionLostException(id);
		}
	}

	void closeSession(String id, long nowNanos) {
		expire(nowNanos);
		if (this.sessions.remove(id) != null) {
			this.entries.removeKeysOf(id);
		}
	}

	boolean hasSessions() {
		return !this.sessions.isEmpty();
	}

	/**
	 * Returns the time at which the next session expires unless it is renewed.
	 * @return a reading of the clock; empty without sessions
	 */
	OptionalLong nextExpiryAtNanos() {
		// readings of the clock may overflow: only differences count
		return this.sessions.values()
			.stream()
			.mapToLong(SessionLease::deadlineNanos)
			.reduce((earliestNanos, deadlineNanos) -> (deadlineNanos - earliestNanos < 0) ? deadlineNanos
					: earliestNanos);
	}

	void expire(long nowNanos) {
		List<String> ended = this.sessions.entrySet()
			.stream()
			.filter((session) -> session.getValue().deadlineNanos() - nowNanos <= 0)
			.map(Map.Entry::getKey)
			.toList();
		ended.forEach(this.sessions::remove);
		ended.forEach(this.entries::removeKeysOf);
	}

	@Nullable Entry get(String key, long nowNanos) {
		expire(nowNanos);
		return this.entries.get(key);
	}

	Snapshot list(String prefix, long nowNanos) {
		expire(nowNanos);
		return this.entries.list(prefix);
	}

	CommitResult commit(Transaction transaction, long nowNanos) {
		expire(nowNanos);
		if (!this.entries.allows(transaction)) {
			return new CommitResult(false, revision());
		}
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() != null
					&& !this.sessions.containsKey(put.sessionId())) {
				throw new SessionLostException(put.sessionId());
			}
		}
		this.entries.write(transaction.operations());
		return new CommitResult(true, revision());
	}

	long revision() {
		return this.entries.revision();
	}

	@Nullable List<Change> changesAfter(long revision) {
		return (revision <= revision()) ? this.entries.changesAfter(revision) : null;
	}

}
