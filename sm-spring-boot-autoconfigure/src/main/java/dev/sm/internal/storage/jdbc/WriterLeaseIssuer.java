package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

/**
 * Issuer of writer leases: writes one into the database, then reads the pool's record and
 * asks the guard whether it may be used. In this order, an instance that changes the
 * phase in the meantime finds the lease and removes it.
 */
final class WriterLeaseIssuer implements WriterLeaseHolder.Desk {

	private final JdbcConnections connections;

	private final JdbcCommands commands;

	private final @Nullable ConnectionGuard guard;

	private final @Nullable SchemaScript script;

	private final String stranger = "sm::" + UUID.randomUUID();

	private boolean prepared;

	/** A lease that the guard has rejected and that must be removed. */
	private volatile byte @Nullable [] refused;

	/**
	 * Creates an issuer. It must be used by a single thread.
	 * @param commands provides the dialect of the database
	 * @param guard decides whether a lease may be used, or {@code null} to allow all
	 * @param script creates the tables before the first lease, or {@code null}
	 */
	WriterLeaseIssuer(JdbcConnections connections, JdbcCommands commands, @Nullable ConnectionGuard guard,
			@Nullable SchemaScript script) {
		this.connections = connections;
		this.commands = commands;
		this.guard = guard;
		this.script = script;
	}

	@Override
	public CompletionStage<byte[]> issue(byte @Nullable [] before) throws SQLException {
		byte[] lease = JdbcSession.bytes(UUID.randomUUID().toString());
		Optional<NodeRecord> record = Optional.empty();
		ConnectionGuard asked = this.guard;
		try (Connection connection = this.connections.command()) {
			prepare(connection);
			JdbcSession session = new JdbcSession(connection, this.commands.dialect());
			WriterLeases leases = new WriterLeases(session);
			if (before != null && leases.good(before)) {
				session.rollback();
				return CompletableFuture.completedFuture(before);
			}
			removeRefused(leases);
			leases.create(lease, (asked != null) ? asked.connectionName() : this.stranger);
			session.commit();
			if (asked != null) {
				record = leases.record(asked.pool());
				session.rollback();
			}
		}
		return (asked != null)
				? asked.admit(record).thenApply((admitted) -> lease).whenComplete((admitted, failure) -> {
					if (failure != null) {
						this.refused = lease;
					}
				}) : CompletableFuture.completedFuture(lease);
	}

	private void removeRefused(WriterLeases leases) throws SQLException {
		byte[] before = this.refused;
		if (before != null) {
			leases.remove(before);
			this.refused = null;
		}
	}

	private void prepare(Connection connection) throws SQLException {
		if (this.script != null && !this.prepared) {
			this.script.run(connection);
			connection.commit();
		}
		this.prepared = true;
	}

}
