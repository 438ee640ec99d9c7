package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes expired values and staged copies, on the node's timer thread. It uses short
 * transactions of a few rows each, so that commands do not wait long for its locks.
 * Expired values are invisible even before they are deleted. It also renews this client's
 * writer lease, and deletes the leases that nobody has renewed for a day.
 */
final class ExpiredRowSweeper {

	private static final Logger logger = LoggerFactory.getLogger(ExpiredRowSweeper.class);

	static final int BATCH = 256;

	private static final int MAX_BATCHES = 100;

	private static final Duration UNUSED_LEASE_RETENTION = Duration.ofDays(1);

	private static final Duration LEASE_RENEWAL_INTERVAL = Duration.ofHours(1);

	private static final String FIND_EXPIRED = "select %s from %s where expires_at <= {now} limit %s";

	/** Checks the expiry again, because a key may have got a new value meanwhile. */
	private static final String DELETE_EXPIRED = "delete from %s where %s in (%%s) and expires_at <= {now}";

	private final String node;

	private final JdbcConnections connections;

	private long renewedAtNanos;

	private byte @Nullable [] renewedLease;

	ExpiredRowSweeper(String node, JdbcConnections connections) {
		this.node = node;
		this.connections = connections;

	}

	/**
	 * Sweeps once.
	 * @param lease the current writer lease, or {@code null} to do nothing
	 */
	void run(byte @Nullable [] lease) {
		if (lease == null) {
			return;
		}
		try {
			sweep("sm_entry", "entry_key");
			sweep("sm_staged", "token");
			renewLease(lease);
		}
		catch (SQLException | RuntimeException ex) {
			logger.debug("Could not remove expired values from node '{}'. Retrying", this.node, ex);
		}
	}

	private void sweep(String table, String keyColumn) throws SQLException {
		for (int batch = 0; batch < MAX_BATCHES; batch++) {
			if (sweepBatch(table, keyColumn) < BATCH) {
				return;
			}
		}
	}

	private int sweepBatch(String table, String keyColumn) throws SQLException {
		try (Connection connection = this.connections.borrow()) {
			JdbcSession session = this.connections.session(connection);
			List<byte[]> keys = session.query(FIND_EXPIRED.formatted(keyColumn, table, BATCH),
					(row) -> row.getBytes(1));
			session.updateAll(DELETE_EXPIRED.formatted(table, keyColumn), Entries.sorted(keys));
			session.commit();
			return keys.size();
		}
	}

	@SuppressWarnings("ReferenceEquality")
	private void renewLease(byte[] lease) throws SQLException {
		long nowNanos = System.nanoTime();
		if (lease == this.renewedLease && nowNanos - this.renewedAtNanos < LEASE_RENEWAL_INTERVAL.toNanos()) {
			return;
		}
		try (Connection connection = this.connections.borrow()) {
			JdbcSession session = this.connections.session(connection);
			WriterLeases leases = new WriterLeases(session);
			leases.renew(lease);
			leases.removeUnused(UNUSED_LEASE_RETENTION);
			session.commit();
		}
		this.renewedLease = lease;
		this.renewedAtNanos = nowNanos;
	}

}
