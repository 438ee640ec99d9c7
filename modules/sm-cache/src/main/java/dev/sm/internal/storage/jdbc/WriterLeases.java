package dev.sm.internal.storage.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.MigrationCommand;

/**
 * Table of writer leases, one for each client of the node. Every write transaction holds
 * a shared lock on the row of its lease until the commit. So removing the row locks out a
 * participant that has missed a change of phase: the removal waits for running
 * transactions, and later ones fail.
 */
final class WriterLeases {

	private static final String FIND = "select 1 from sm_writer_lease where id = ? %s";

	private static final String FIND_BY_HOLDER = "select id, holder from sm_writer_lease where holder >= ? %s";

	private static final String INSERT = "insert into sm_writer_lease (id, holder, seen_at) values (?, ?, {now})";

	private static final String RENEW = "update sm_writer_lease set seen_at = {now} where id = ?";

	private static final String DELETE = "delete from sm_writer_lease where id = ?";

	private static final String DELETE_UNUSED = "delete from sm_writer_lease where seen_at < {now} - ?";

	private final JdbcSession session;

	WriterLeases(JdbcSession session) {
		this.session = session;
	}

	boolean isValid(byte[] lease) throws SQLException {
		return this.session.exists(FIND.formatted(""), lease);
	}

	/**
	 * {@linkplain JdbcSession#require Requires} that a lease is valid, and locks it so
	 * that it stays valid until the commit.
	 */
	void hold(byte[] lease) throws SQLException {
		this.session.require(FIND.formatted(this.session.dialect().forShare()), lease);
	}

	/** Waits for all transactions that hold a lease. */
	void awaitWriters(byte[] lease) throws SQLException {
		this.session.exists(FIND.formatted("for update"), lease);
	}

	void create(byte[] lease, String holder) throws SQLException {
		this.session.update(INSERT, lease, holder);
	}

	void remove(byte[] lease) throws SQLException {
		this.session.update(DELETE, lease);
	}

	/** Removes the leases of all holders except those to keep. */
	long removeOthers(MigrationCommand.CloseConnections close) throws SQLException {
		byte[] prefix = Utf8.bytes(close.prefix());
		byte[] end = Entries.prefixEnd(prefix);
		List<byte[]> revoked = new ArrayList<>();
		String sql = FIND_BY_HOLDER.formatted((end != null) ? "and holder < ?" : "");
		this.session.forEachRow(sql, Entries.bounds(prefix, end), (row) -> {
			if (!close.keep().contains(Utf8.text(row.getBytes(2)))) {
				revoked.add(row.getBytes(1));
			}
		});
		for (byte[] lease : revoked) {
			remove(lease);
		}
		return revoked.size();
	}

	/** Records that a lease is in use. */
	void renew(byte[] lease) throws SQLException {
		this.session.update(RENEW, lease);
	}

	/** Removes leases that were not used for some time. */
	void removeUnused(Duration unused) throws SQLException {
		this.session.update(DELETE_UNUSED, unused.toMillis());
	}

}
