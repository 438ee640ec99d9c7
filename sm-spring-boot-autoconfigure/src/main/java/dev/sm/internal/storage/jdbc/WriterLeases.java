package dev.sm.internal.storage.jdbc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;

/**
 * Table of writer leases, one for each client of the node. Every write transaction holds
 * a shared lock on the row of its lease until the commit. So removing the row locks out a
 * participant that has missed a change of phase: the removal waits for running
 * transactions, and later ones fail.
 */
final class WriterLeases {

	private final JdbcSession session;

	WriterLeases(JdbcSession session) {
		this.session = session;
	}

	/** Whether a lease is valid. */
	boolean good(byte[] pass) throws SQLException {
		return this.session.exists("select 1 from sm_pass where id = ?", pass);
	}

	/** Whether a lease is valid, and remains so until the commit. */
	boolean hold(byte[] pass) throws SQLException {
		return this.session.exists("select 1 from sm_pass where id = ?" + this.session.dialect().share(), pass);
	}

	/** Waits for all transactions that hold a lease. */
	void await(byte[] pass) throws SQLException {
		this.session.exists("select 1 from sm_pass where id = ? for update", pass);
	}

	void create(byte[] pass, String holder) throws SQLException {
		this.session.update("insert into sm_pass (id, holder, seen_at) values (?, ?, " + this.session.now() + ")", pass,
				holder);
	}

	void remove(byte[] pass) throws SQLException {
		this.session.update("delete from sm_pass where id = ?", pass);
	}

	Optional<NodeRecord> record(String pool) throws SQLException {
		return Optional.ofNullable(MigrationSteps.read(this.session, pool, ""));
	}

	/** Removes the leases of all holders except those to keep. */
	long cutOff(MigrationCommand.CloseConnections cut) throws SQLException {
		byte[] prefix = JdbcSession.bytes(cut.prefix());
		byte[] end = Entries.end(prefix);
		List<Object> range = new ArrayList<>(List.of(prefix));
		if (end != null) {
			range.add(end);
		}
		List<byte[]> ended = new ArrayList<>();
		this.session.query(
				"select id, holder from sm_pass where holder >= ?" + ((end != null) ? " and holder < ?" : ""),
				(row) -> !cut.keep().contains(JdbcSession.text(row.getBytes(2))) && ended.add(row.getBytes(1)), range);
		for (byte[] pass : ended) {
			remove(pass);
		}
		return ended.size();
	}

	/** Records that a lease is in use. */
	void touch(byte[] pass) throws SQLException {
		this.session.update("update sm_pass set seen_at = " + this.session.now() + " where id = ?", pass);
	}

	/** Removes leases that were not used for some time. */
	void forget(long millis) throws SQLException {
		this.session.update("delete from sm_pass where seen_at < " + this.session.now() + " - ?", millis);
	}

}
