package dev.sm.internal.coordination.jdbc;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.polling.PollingBackend;
import org.jspecify.annotations.Nullable;

/**
 * Polling backend that reads and writes the tables of a relational database. A
 * transaction that changes keys locks the one row of {@code sm_store} first, so that
 * revisions become visible in their order. Reads take no locks and are one statement
 * each. On PostgreSQL a commit takes two round trips: one locks and reads, and the other
 * writes and commits.
 */
final class JdbcBackend implements PollingBackend {

	private static final String INSERT_SESSION = "insert into sm_session (id, ttl_millis, renewals) values (?, ?, 0)";

	private static final String RENEW_SESSION = "update sm_session set renewals = renewals + 1 where id = ?";

	private static final String DELETE_SESSION = "delete from sm_session where id = ?";

	private static final String EXPIRE_SESSION = "delete from sm_session where id = ? and renewals = ?";

	private static final String ALL_SESSIONS = "select %s as server, id, ttl_millis, renewals from sm_session";

	private static final String READ_KEY = """
			select k.entry_key, k.entry_value, k.revision, k.session_id
			from sm_key k where k.entry_key = ? and k.entry_value is not null""";

	private static final String KEYS_WITH_PREFIX = """
			select t.revision as present, k.entry_key, k.entry_value, k.revision, k.session_id from sm_store t
			left join sm_key k on k.entry_value is not null and (k.entry_key = ? or (k.entry_key > ? and k.entry_key < ?))
			where t.id = 1""";

	private static final String CHANGES_AFTER = """
			select t.revision as present, t.oldest, k.entry_key, k.entry_value, k.revision, k.session_id
			from sm_store t left join sm_key k on k.revision > ? where t.id = 1""";

	private final JdbcRequests requests;

	JdbcBackend(JdbcCoordinationStore.Settings settings) {
		this.requests = new JdbcRequests(settings);
	}

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		this.requests.transaction(deadline, (tables) -> {
			// No timeout ends a commit that waits for a replica. With the lock, only one
			// can.
			LockedStore store = new LockedStore(tables);
			tables.queue(INSERT_SESSION, id, ttl.toMillis());
			return store.save();
		});
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		return this.requests.renewal(deadline, (tables) -> tables.update(RENEW_SESSION, id) > 0);
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		this.requests.transaction(deadline, (tables) -> {
			LockedStore store = new LockedStore(tables);
			tables.queue(DELETE_SESSION, id);
			store.unbind(id);
			return store.save();
		});
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		this.requests.transaction(deadline, (tables) -> {
			LockedStore store = new LockedStore(tables);
			if (store.isServer(seen.server()) && tables.update(EXPIRE_SESSION, seen.id(), seen.renewals()) > 0) {
				store.unbind(seen.id());
			}
			return store.save();
		});
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		return this.requests.statement(deadline,
				(tables) -> tables.query(ALL_SESSIONS.formatted(StoreSql.serverId(tables.dialect())),
						(row, number) -> new SessionState(row.getString("id"),
								Duration.ofMillis(row.getLong("ttl_millis")), row.getLong("renewals"),
								row.getString("server"))));
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		List<Entry> found = this.requests.statement(deadline, (tables) -> tables.query(READ_KEY,
				(row, number) -> entry(row, row.getBytes("entry_value")), bytes(key)));
		return found.isEmpty() ? null : found.get(0);
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		return this.requests.statement(deadline, (tables) -> {
			List<Entry> entries = new ArrayList<>();
			long[] revision = new long[1];
			// '0' is the character after '/'
			tables.query(KEYS_WITH_PREFIX, (row) -> {
				revision[0] = row.getLong("present");
				byte[] value = row.getBytes("entry_value");
				if (value != null) {
					entries.add(entry(row, value));
				}
			}, bytes(prefix), bytes(prefix + "/"), bytes(prefix + "0"));
			entries.sort(Comparator.comparing(Entry::key));
			return new Snapshot(revision[0], entries);
		});
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		return this.requests.transaction(deadline, (tables) -> {
			LockedStore store = new LockedStore(tables, transaction);
			return new CommitResult(store.apply(), store.save());
		});
	}

	@Override
	public Changes changesAfter(long after, Deadline deadline) {
		return this.requests.statement(deadline, (tables) -> {
			long[] present = new long[1];
			long[] oldest = new long[1];
			List<WatchEvent> events = new ArrayList<>();
			tables.query(CHANGES_AFTER, (row) -> {
				present[0] = row.getLong("present");
				oldest[0] = row.getLong("oldest");
				if (row.getBytes("entry_key") != null) {
					events.add(event(row));
				}
			}, after);
			return Changes.of(present[0], oldest[0], events);
		});
	}

	@Override
	public void listen(Runnable changed) {
		this.requests.listen(changed);
	}

	private static WatchEvent event(ResultSet row) throws SQLException {
		byte[] value = row.getBytes("entry_value");
		return new WatchEvent(text(row.getBytes("entry_key")), row.getLong("revision"),
				(value != null) ? entry(row, value) : null);
	}

	private static Entry entry(ResultSet row, byte[] value) throws SQLException {
		return new Entry(text(row.getBytes("entry_key")), text(value), row.getLong("revision"),
				row.getString("session_id"));
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

	@Override
	public void close() {
		this.requests.close();
	}

}
