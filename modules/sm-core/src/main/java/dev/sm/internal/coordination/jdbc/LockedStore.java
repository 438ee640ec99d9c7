package dev.sm.internal.coordination.jdbc;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.Compare;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.placeholders;

/**
 * View of the store for the transaction that has locked it. A removed key stays as a row
 * without a value, so that others see the removal.
 * <p>
 * The row of the store has the id of the server start that wrote last. If the id has
 * changed, the server may lack the last writes, because it was restarted or a replica
 * took over. Then the next revisions are far above all that may have been used.
 */
final class LockedStore {

	/** More revisions than a failed server can have lost. */
	private static final long JUMP = 1L << 30;

	/** The minimum number of revisions for which removed keys are kept. */
	private static final long REMEMBERED = 10_000;

	private static final long REVISIONS_PER_CLEANUP = 1_000;

	private static final String RECORD_START = "insert into sm_start (id) values (random_uuid())";

	private static final String RESTORE_HEAD = """
			insert into sm_store (id, revision, oldest, server)
			select 1, greatest(coalesce(max(revision), 0), ?), 1, '-' from sm_key""";

	private static final String UPDATE_HEAD = "update sm_store set revision = ?, oldest = ?, server = ? where id = 1";

	private static final String READ_KEYS = """
			select entry_key, revision, case when entry_value is null then 0 else 1 end as present
			from sm_key where entry_key in (%s)""";

	private static final String READ_SESSIONS = "select id from sm_session where id in (%s)";

	private static final String INSERT_KEY = "insert into sm_key (entry_value, session_id, revision, entry_key) values (?, ?, ?, ?)";

	private static final String UPDATE_KEY = "update sm_key set entry_value = ?, session_id = ?, revision = ? where entry_key = ?";

	private static final String REMOVE_KEY = "update sm_key set entry_value = null, session_id = null, revision = ? where entry_key = ?";

	private static final String REMOVE_KEYS_OF_SESSION = """
			update sm_key set entry_value = null, session_id = null, revision = ? where session_id = ?""";

	private static final String PURGE_REMOVED_KEYS = "delete from sm_key where entry_value is null and revision <= ?";

	private final Tables tables;

	private final Transaction transaction;

	private final Head head;

	/** The revision of each key that has a row, which is 0 if the key was removed. */
	private final Map<String, Long> revisions = new HashMap<>();

	/** The sessions that the transaction binds keys to, and that do not exist. */
	private final Set<String> lostSessions = new LinkedHashSet<>();

	private final long next;

	private boolean changed;

	LockedStore(Tables tables) {
		this(tables, Transaction.builder().build());
	}

	/** Locks the store, and reads all that a transaction depends on. */
	LockedStore(Tables tables, Transaction transaction) {
		this.tables = tables;
		this.transaction = transaction;
		this.head = lock();
		this.next = (this.head.isMoved() ? jumped() : this.head.revision()) + 1;
	}

	private Head lock() {
		Head read = read();
		if (read.present().equals("-")) {
			// the first transaction since H2 was started
			this.tables.update(RECORD_START);
			return read();
		}
		return read;
	}

	private Head read() {
		List<Head> read = new ArrayList<>();
		this.tables.queueQuery(StoreSql.lock(this.tables.dialect()), (row) -> read.add(new Head(row.getLong("revision"),
				row.getLong("oldest"), row.getString("server"), row.getString("present"))));
		// statements of their own, so that they see what was committed during the wait
		readKeys();
		readSessions();
		this.tables.flush();
		if (read.isEmpty()) {
			// Somebody deleted the row. The clock in microseconds is above the lost
			// revisions.
			this.tables.update(RESTORE_HEAD, System.currentTimeMillis() * 1_000);
			return read();
		}
		return read.get(0);
	}

	/**
	 * Returns the next revision after a server change. Two servers that lack the same
	 * writes continue at different revisions.
	 */
	private long jumped() {
		return this.head.revision() + JUMP + (this.head.present().hashCode() & (JUMP - 1));
	}

	/**
	 * Whether all writes since a server was read are still there.
	 * @param server the server start that was read
	 */
	boolean isServer(String server) {
		return this.head.present().equals(server);
	}

	private void readKeys() {
		Set<String> keys = new LinkedHashSet<>();
		this.transaction.compares().forEach((compare) -> keys.add(compare.key()));
		this.transaction.operations().forEach((operation) -> keys.add(operation.key()));
		if (!keys.isEmpty()) {
			this.tables.queueQuery(READ_KEYS.formatted(placeholders(keys.size())),
					(row) -> this.revisions.put(JdbcBackend.text(row.getBytes("entry_key")),
							(row.getInt("present") == 1) ? row.getLong("revision") : 0L),
					keys.stream().map(JdbcBackend::bytes).toArray());
		}
	}

	private void readSessions() {
		for (Operation operation : this.transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() != null) {
				this.lostSessions.add(put.sessionId());
			}
		}
		if (!this.lostSessions.isEmpty()) {
			this.tables.queueQuery(READ_SESSIONS.formatted(placeholders(this.lostSessions.size())),
					(row) -> this.lostSessions.remove(row.getString("id")), this.lostSessions.toArray());
		}
	}

	private long revisionOf(String key) {
		return this.revisions.getOrDefault(key, 0L);
	}

	/**
	 * Writes the keys of the transaction if all its compares hold, and returns whether.
	 */
	boolean apply() {
		for (Compare compare : this.transaction.compares()) {
			if (revisionOf(compare.key()) != compare.revision()) {
				return false;
			}
		}
		if (!this.lostSessions.isEmpty()) {
			throw new SessionLostException(this.lostSessions.iterator().next());
		}
		List<Object[]> created = new ArrayList<>();
		List<Object[]> replaced = new ArrayList<>();
		List<Object[]> removed = new ArrayList<>();
		for (Operation operation : this.transaction.operations()) {
			byte[] key = JdbcBackend.bytes(operation.key());
			if (operation instanceof Operation.Put put) {
				List<Object[]> rows = this.revisions.containsKey(put.key()) ? replaced : created;
				rows.add(new @Nullable Object[] { JdbcBackend.bytes(put.value()), put.sessionId(), this.next, key });
			}
			else if (revisionOf(operation.key()) != 0) {
				removed.add(new Object[] { this.next, key });
			}
		}
		this.tables.queueAll(INSERT_KEY, created);
		this.tables.queueAll(UPDATE_KEY, replaced);
		this.tables.queueAll(REMOVE_KEY, removed);
		this.changed |= created.size() + replaced.size() + removed.size() > 0;
		return true;
	}

	/** Removes the keys that are bound to a session. */
	void unbind(String session) {
		this.changed |= this.tables.update(REMOVE_KEYS_OF_SESSION, this.next, session) > 0;
	}

	/** Writes the revision. */
	long save() {
		if (!this.changed && !this.head.isMoved()) {
			return this.head.revision();
		}
		long oldest = this.head.isMoved() ? this.next - 1 : this.head.oldest();
		if (this.next % REVISIONS_PER_CLEANUP == 0 && this.next - REMEMBERED > oldest) {
			oldest = this.next - REMEMBERED;
			this.tables.queue(PURGE_REMOVED_KEYS, oldest);
		}
		this.tables.queue(UPDATE_HEAD, this.next, oldest, this.head.present());
		return this.next;
	}

	/**
	 * Row of the store.
	 *
	 * @param oldest the oldest revision from which a watch can start
	 * @param server the server start that wrote last
	 */
	private record Head(long revision, long oldest, String server, String present) {

		boolean isMoved() {
			return !this.server.equals(this.present);
		}

	}

}
