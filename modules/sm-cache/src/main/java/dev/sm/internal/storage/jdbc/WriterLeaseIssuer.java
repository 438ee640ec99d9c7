package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import dev.sm.internal.storage.Reconnector;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Gets a writer lease for a {@link JdbcNode}, on its timer thread. It first commits the
 * lease, and only then reads the pool's record and asks the guard whether the lease may
 * be used. In the other order, another instance could change the migration's phase in
 * between, and would find no lease to revoke.
 */
final class WriterLeaseIssuer implements Reconnector.Connector<byte[]> {

	private final JdbcConnections connections;

	private final JdbcErrors errors;

	private final @Nullable ConnectionGuard guard;

	private boolean mustCreateTables;

	/** The previous lease, which is used again if it is still valid. */
	private volatile byte @Nullable [] previous;

	/** A lease that the guard has rejected and that must be removed. */
	private volatile byte @Nullable [] rejected;

	/**
	 * Creates an issuer. It must be used by a single thread.
	 * @param guard decides whether a lease may be used, or {@code null} to allow all
	 */
	WriterLeaseIssuer(JdbcConnections connections, JdbcErrors errors, @Nullable ConnectionGuard guard,
			boolean createTables) {
		this.connections = connections;
		this.errors = errors;
		this.guard = guard;
		this.mustCreateTables = createTables;
	}

	@Override
	public CompletionStage<byte[]> connect() throws SQLException {
		byte[] lease = Utf8.bytes(UUID.randomUUID().toString());
		Optional<NodeRecord> record;
		try (Connection connection = this.connections.borrow()) {
			createTables(connection);
			JdbcSession session = this.connections.session(connection);
			WriterLeases leases = new WriterLeases(session);
			byte[] reusable = this.previous;
			if (reusable != null && leases.isValid(reusable)) {
				session.rollback();
				return CompletableFuture.completedFuture(reusable);
			}
			removeRejected(leases);
			// No pool has an empty name, so no migration removes an unguarded lease.
			leases.create(lease, (this.guard != null) ? this.guard.connectionName() : "sm::" + UUID.randomUUID());
			session.commit();
			if (this.guard == null) {
				return CompletableFuture.completedFuture(lease);
			}
			record = Optional.ofNullable(MigrationSteps.findRecord(session, this.guard.pool(), ""));
			session.rollback();
		}
		catch (SQLException ex) {
			this.connections.replaceAllIfBroken(ex);
			throw ex;
		}
		return this.guard.admit(record).thenApply((admitted) -> lease).whenComplete((admitted, failure) -> {
			if (failure != null) {
				this.rejected = lease;
			}
		});
	}

	@Override
	public void release(byte[] lease) {
		this.previous = lease;
	}

	@Override
	public NodeUnavailableException notConnected(Throwable error) {
		return this.errors.notConnected(error);
	}

	private void removeRejected(WriterLeases leases) throws SQLException {
		byte[] lease = this.rejected;
		if (lease != null) {
			leases.remove(lease);
			this.rejected = null;
		}
	}

	private void createTables(Connection connection) throws SQLException {
		if (!this.mustCreateTables) {
			return;
		}
		try {
			this.connections.schema().prepare(connection, Schema.Script.NODE);
		}
		catch (SchemaException ex) {
			throw (ex.getCause() instanceof SQLException cause) ? cause : new SQLException(ex.getMessage(), ex);
		}
		this.mustCreateTables = false;
	}

}
