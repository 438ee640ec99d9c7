package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.placeholders;

/**
 * Runs each command in a transaction of its own, on a worker thread of {@link JdbcNode},
 * and checks the client's writer lease in it.
 * <p>
 * A write is never auto-committed: one round trip locks its rows, and a later one
 * commits. So a write that the network has delayed cannot overwrite a newer one. Either
 * its connection is closed and it never commits, or its locks have made all newer writes
 * of these keys wait.
 */
final class JdbcCommands {

	/** Returns no row if the lease is gone, and a row of nulls if no key has a value. */
	private static final String READ_WITH_LEASE = """
			select e.entry_key, e.entry_value from sm_writer_lease l
			left join sm_entry e on e.entry_key in (%s) and (e.expires_at is null or e.expires_at > {now})
			where l.id = ?""";

	private final String node;

	JdbcCommands(String node) {
		this.node = node;
	}

	/**
	 * Executes a command.
	 * @param lease the writer lease of this node's client
	 * @param call the command; cancelled before its commit if the caller no longer waits
	 * @return the response, or {@code null} if the lease is invalid and nothing was done
	 */
	@Nullable Object execute(JdbcSession session, byte[] lease, JdbcCall<?> call) throws SQLException {
		NodeCommand<?> command = call.command();
		if (command instanceof NodeCommand.Get get) {
			return rollBack(session, get(session, lease, get.keys()));
		}
		WriterLeases leases = new WriterLeases(session);
		if (command instanceof MigrationCommand.Drain) {
			leases.awaitWriters(lease);
			return rollBack(session, true);
		}
		KeyValueStatements statements = new KeyValueStatements(session, this.node, null);
		if (!command.writes()) {
			return rollBack(session, leases.isValid(lease) ? statements.execute(command) : null);
		}
		try {
			leases.hold(lease);
			return write(session, statements, call);
		}
		catch (JdbcSession.MissingRowException ex) {
			return rollBack(session, null);
		}
	}

	private static @Nullable Object rollBack(JdbcSession session, @Nullable Object result) throws SQLException {
		session.rollback();
		return result;
	}

	/**
	 * Executes a write and commits it. This also commits if the command is rejected, such
	 * as an increment of a text, because it must still raise its fence.
	 */
	private static @Nullable Object write(JdbcSession session, KeyValueStatements statements, JdbcCall<?> call)
			throws SQLException {
		Object result;
		NodeCommandException rejection = null;
		try {
			result = statements.execute(call.command());
		}
		catch (NodeCommandException ex) {
			result = false;
			rejection = ex;
		}
		// The caller has given up and may have written a newer value by now.
		if (call.isDone()) {
			session.rollback();
			return result;
		}
		session.commit();
		if (rejection != null) {
			throw rejection;
		}
		return result;
	}

	/**
	 * Reads values, or returns {@code null} if the lease was revoked. One statement reads
	 * both, so that the lease cannot be revoked between the check and the read.
	 */
	private @Nullable List<byte @Nullable []> get(JdbcSession session, byte[] lease, List<byte[]> keys)
			throws SQLException {
		Map<ByteBuffer, byte[]> found = new HashMap<>();
		for (Iterator<List<byte[]>> chunks = ParameterBatches.padded(Entries.storable(keys)).iterator(); chunks
			.hasNext();) {
			List<byte[]> chunk = chunks.next();
			if (!chunks.hasNext()) {
				session.rollBackAfterNext();
			}
			List<Object> parameters = new ArrayList<>(chunk);
			parameters.add(lease);
			List<Boolean> rows = session.query(READ_WITH_LEASE.formatted(placeholders(chunk.size())), (row) -> {
				byte[] key = row.getBytes(1);
				byte[] value = row.getBytes(2);
				if (key != null) {
					found.put(ByteBuffer.wrap(key), (value != null) ? value : new byte[0]);
				}
				return true;
			}, parameters);
			if (rows.isEmpty()) {
				return null;
			}
		}
		List<byte @Nullable []> values = new ArrayList<>(keys.size());
		for (byte[] key : keys) {
			values.add(found.get(ByteBuffer.wrap(key)));
		}
		return values;
	}

}
