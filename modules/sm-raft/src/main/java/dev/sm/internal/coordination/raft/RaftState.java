package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.EntryTable;
import dev.sm.internal.coordination.SessionLease;
import org.jspecify.annotations.Nullable;

/**
 * Replicated state of the store: keys, sessions and the time. It is deterministic: the
 * same log entries lead to the same state on every replica, whenever they are applied.
 * <p>
 * Only log entries advance the time ({@link LogClock}). After a change of leader every
 * session gets its full TTL again. Each entry first ends the expired sessions. Not
 * thread-safe.
 */
final class RaftState {

	/**
	 * The maximum size of all keys and values, in characters, because all are in memory.
	 */
	static final long MAX_CHARACTERS = 256L * 1024 * 1024;

	static final int MAX_SESSIONS = 100_000;

	private static final int HISTORY_CAPACITY = 8 * 1024 * 1024;

	private final TreeMap<String, SessionLease> sessions = new TreeMap<>();

	private final EntryTable entries;

	private RecentCommits recent = new RecentCommits();

	private LogClock clock = new LogClock();

	/** The time before which no session expires. */
	private long quietUntilNanos = Long.MAX_VALUE;

	RaftState() {
		this(1);
	}

	private RaftState(long revision) {
		this.entries = new EntryTable(HISTORY_CAPACITY, revision, (last) -> last + 1);
	}

	/**
	 * Applies one entry of the log.
	 * @param stampNanos the leader's clock, in nanoseconds, read in this term after the
	 * leader received the command; {@code null} if there is none
	 */
	CommandResult apply(long term, @Nullable Long stampNanos, RaftCommand command) {
		pass(term, stampNanos);
		if (command instanceof RaftCommand.Open open) {
			return open(open);
		}
		if (command instanceof RaftCommand.Renew renew) {
			SessionLease lease = this.sessions.get(renew.id());
			return (lease != null) ? renew(renew.id(), lease) : CommandResult.sessionLost(renew.id(), revision());
		}
		if (command instanceof RaftCommand.Close close) {
			end(close.id());
		}
		else if (command instanceof RaftCommand.Commit commit) {
			return commit(commit);
		}
		return CommandResult.of(true, revision());
	}

	private void pass(long term, @Nullable Long stampNanos) {
		if (this.clock.pass(term, stampNanos)) {
			this.sessions.replaceAll((id, lease) -> lease.renewed(this.clock.nowNanos()));
		}
		if (this.clock.nowNanos() >= this.quietUntilNanos) {
			due().forEach(this::end);
			this.quietUntilNanos = nextDeadlineNanos();
		}
	}

	private List<String> due() {
		return this.sessions.entrySet()
			.stream()
			.filter((entry) -> entry.getValue().deadlineNanos() <= this.clock.nowNanos())
			.map(Map.Entry::getKey)
			.toList();
	}

	private CommandResult open(RaftCommand.Open open) {
		if (this.sessions.size() >= MAX_SESSIONS && !this.sessions.containsKey(open.id())) {
			return CommandResult.refused("there are " + MAX_SESSIONS + " sessions already", revision());
		}
		return renew(open.id(), this.sessions.getOrDefault(open.id(), new SessionLease(open.ttlNanos(), 0)));
	}

	private CommandResult renew(String id, SessionLease lease) {
		SessionLease renewed = lease.renewed(this.clock.nowNanos());
		this.sessions.put(id, renewed);
		this.quietUntilNanos = Math.min(this.quietUntilNanos, renewed.deadlineNanos());
		return CommandResult.of(true, revision());
	}

	private void end(String id) {
		this.sessions.remove(id);
		this.entries.removeKeysOf(id);
	}

	private CommandResult commit(RaftCommand.Commit commit) {
		CommandResult outcome = this.recent.known(commit, revision());
		if (outcome == null) {
			outcome = commit(commit.transaction());
			this.recent.remember(commit, outcome, this.clock.nowNanos());
		}
		return outcome;
	}

	private CommandResult commit(Transaction transaction) {
		if (!this.entries.allows(transaction)) {
			return CommandResult.of(false, revision());
		}
		long added = 0;
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put) {
				added += put.key().length() + put.value().length();
				if (put.sessionId() != null && !this.sessions.containsKey(put.sessionId())) {
					return CommandResult.sessionLost(put.sessionId(), revision());
				}
			}
		}
		if (added > 0 && this.entries.characters() + added > MAX_CHARACTERS) {
			return CommandResult.refused("the store is full: keys and values have " + this.entries.characters()
					+ " of at most " + MAX_CHARACTERS + " characters", revision());
		}
		this.entries.write(transaction.operations());
		return CommandResult.of(true, revision());
	}

	@Nullable Entry get(String key) {
		return this.entries.get(key);
	}

	Snapshot list(String prefix) {
		return this.entries.list(prefix);
	}

	long revision() {
		return this.entries.revision();
	}

	@Nullable List<Change> changesAfter(long revision) {
		return this.entries.changesAfter(revision);
	}

	/**
	 * Returns the remaining time of a session after the last entry, unless it is renewed.
	 * @return the time in nanoseconds; {@code null} if it has ended
	 */
	@Nullable Long remainingNanos(String id) {
		SessionLease session = this.sessions.get(id);
		return (session != null) ? session.deadlineNanos() - this.clock.nowNanos() : null;
	}

	private long nextDeadlineNanos() {
		long earliestNanos = Long.MAX_VALUE;
		for (SessionLease session : this.sessions.values()) {
			earliestNanos = Math.min(earliestNanos, session.deadlineNanos());
		}
		return earliestNanos;
	}

	/**
	 * Whether a leader must write an entry to advance the time, because a session is due,
	 * or there was no entry in this leader's term or for long.
	 *
	 */
	boolean isDue(long term, long stampNanos) {
		return !this.sessions.isEmpty() && this.clock.isDue(term, stampNanos, nextDeadlineNanos());
	}

	void write(Encoder out) throws IOException {
		out.number(revision());
		this.clock.write(out);
		out.number(this.sessions.size());
		for (Map.Entry<String, SessionLease> session : this.sessions.entrySet()) {
			out.text(session.getKey()).number(session.getValue().ttlNanos()).number(session.getValue().deadlineNanos());
		}
		out.number(this.entries.all().size());
		for (Entry entry : this.entries.all()) {
			out.text(entry.key()).text(entry.value()).number(entry.revision());
			Codec.writeOptional(out, entry.sessionId());
		}
		this.recent.write(out);
	}

	static RaftState read(Decoder in) throws IOException {
		RaftState state = new RaftState(in.number());
		state.clock = LogClock.read(in);
		for (int i = in.count(Integer.MAX_VALUE); i > 0; i--) {
			state.sessions.put(in.text(), new SessionLease(in.number(), in.number()));
		}
		for (int i = in.count(Integer.MAX_VALUE); i > 0; i--) {
			state.entries.add(new Entry(in.text(), in.text(), in.number(), Codec.readOptional(in)));
		}
		state.recent = RecentCommits.read(in);
		state.quietUntilNanos = state.nextDeadlineNanos();
		return state;
	}

}
