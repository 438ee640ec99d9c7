package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyMove;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.placeholders;
import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The table of marks on the old node of a migration. A mark replaces the value of a key
 * that has moved. It has the token of the key's staged copy, so that whoever finds the
 * mark can promote that copy on the new node.
 */
final class MovedKeys {

	private static final String READ = "select entry_key, token from sm_moved where entry_key in (%s)";

	private static final String INSERT = "insert into sm_moved (entry_key, token) values %s";

	private static final String DELETE_WITH_TOKEN = "delete from sm_moved where entry_key in (%1$s) and token in (%1$s)";

	private static final String DELETE = "delete from sm_moved where entry_key in (%s)";

	private final JdbcSession session;

	MovedKeys(JdbcSession session) {
		this.session = session;
	}

	Map<ByteBuffer, String> find(List<byte[]> keys) throws SQLException {
		Map<ByteBuffer, String> tokens = new HashMap<>();
		for (List<byte[]> chunk : ParameterBatches.padded(keys)) {
			this.session.forEachRow(READ.formatted(placeholders(chunk.size())), chunk,
					(row) -> tokens.put(ByteBuffer.wrap(row.getBytes(1)), Utf8.text(row.getBytes(2))));
		}
		return tokens;
	}

	@Nullable String find(byte[] key) throws SQLException {
		return find(List.of(key)).get(ByteBuffer.wrap(key));
	}

	void mark(List<KeyMove> moves) throws SQLException {
		for (List<KeyMove> chunk : ParameterBatches.exact(moves, (move) -> move.key().length)) {
			List<Object> parameters = new ArrayList<>();
			chunk.forEach((move) -> Collections.addAll(parameters, move.key(), move.token()));
			String insert = INSERT.formatted(repeat("(?, ?)", chunk.size(), ", "));
			this.session.update(this.session.dialect().upsert(insert, "entry_key", "token"), parameters);
		}
	}

	/** Removes marks that have these tokens. A token is never used for two keys. */
	void unmark(List<KeyMove> moves) throws SQLException {
		for (List<KeyMove> chunk : ParameterBatches.padded(moves)) {
			List<Object> parameters = new ArrayList<>();
			chunk.forEach((move) -> parameters.add(move.key()));
			chunk.forEach((move) -> parameters.add(move.token()));
			this.session.update(DELETE_WITH_TOKEN.formatted(placeholders(chunk.size())), parameters);
		}
	}

	/** Removes marks, whatever their token. */
	void discard(List<byte[]> keys) throws SQLException {
		this.session.updateAll(DELETE, keys);
	}

}
