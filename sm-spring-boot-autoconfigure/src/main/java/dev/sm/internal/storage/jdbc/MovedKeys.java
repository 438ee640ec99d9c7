package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyMove;
import org.jspecify.annotations.Nullable;

/**
 * Table of the marks of keys that have moved.
 */
record MovedKeys(JdbcSession session) {

	Map<ByteBuffer, String> find(List<byte[]> keys) throws SQLException {
		Map<ByteBuffer, String> tokens = new HashMap<>();
		for (List<byte[]> chunk : ParameterBatches.filled(keys)) {
			this.session.query(
					"select entry_key, token from sm_moved where entry_key in ("
							+ Statements.repeat("?", chunk.size(), ", ") + ")",
					(row) -> tokens.put(ByteBuffer.wrap(row.getBytes(1)), Utf8.text(row.getBytes(2))) != null, chunk);
		}
		return tokens;
	}

	@Nullable String find(byte[] key) throws SQLException {
		return find(List.of(key)).get(ByteBuffer.wrap(key));
	}

	void mark(List<KeyMove> moves) throws SQLException {
		for (List<KeyMove> chunk : ParameterBatches.exact(moves, (move) -> move.key().length)) {
			List<Object> parameters = new ArrayList<>(chunk.size() * 2);
			chunk.forEach((move) -> Collections.addAll(parameters, move.key(), move.token()));
			String into = "sm_moved (entry_key, token) values " + Statements.repeat("(?, ?)", chunk.size(), ", ");
			this.session.update(this.session.dialect().upsert(into, "entry_key", "token"), parameters);
		}
	}

	/** Removes marks that have these tokens. */
	void unmark(List<KeyMove> moves) throws SQLException {
		for (KeyMove move : moves) {
			this.session.update("delete from sm_moved where entry_key = ? and token = ?", move.key(), move.token());
		}
	}

	/** Removes marks, whatever their token. */
	void discard(List<byte[]> keys) throws SQLException {
		this.session.updateAll("delete from sm_moved where entry_key in (%s)", keys);
	}

}
