package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

/** A server whose sessions, entries and revision a test sets by hand. */
class ScriptedBackend implements PollingBackend {

	final Map<String, SessionState> sessions = new ConcurrentHashMap<>();

	volatile List<Entry> entries = List.of();

	volatile long revision = 100;

	volatile long restores;

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		this.sessions.put(id, new SessionState(id, ttl, 0, "server"));
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		return this.sessions.computeIfPresent(id,
				(same, session) -> new SessionState(id, session.ttl(), session.renewals() + 1, "server")) != null;
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		this.sessions.remove(id);
		this.entries = this.entries.stream().filter((entry) -> !id.equals(entry.sessionId())).toList();
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		if (this.sessions.remove(seen.id(), seen)) {
			closeSession(seen.id(), deadline);
		}
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		return List.copyOf(this.sessions.values());
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		return null;
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		return new Snapshot(this.revision, this.entries);
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		return new CommitResult(true, this.revision);
	}

	@Override
	public Changes changesAfter(long after, Deadline deadline) {
		return new Changes(this.revision, 0, List.of());
	}

	@Override
	public long restores() {
		return this.restores;
	}

	@Override
	public void close() {
	}

}
