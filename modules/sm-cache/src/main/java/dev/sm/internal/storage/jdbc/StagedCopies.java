package dev.sm.internal.storage.jdbc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand.Staging;
import dev.sm.storage.NodeCommandException;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.placeholders;
import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The table of staged copies on the new node of a migration. A copy is stored under a
 * token, and stays invisible until it is promoted, because the original may still change
 * until the old node has marked the key as moved.
 */
final class StagedCopies {

	private static final String INSERT = "insert into sm_staged (token, entry_value, expires_at) values %s";

	private static final String LOCK_AND_READ = """
			select token, entry_value, expires_at, {now} from sm_staged where token in (%s) order by token for update""";

	private static final String DELETE = "delete from sm_staged where token in (%s)";

	private final JdbcSession session;

	private final String node;

	private final Entries entries;

	StagedCopies(JdbcSession session, String node, Entries entries) {
		this.session = session;
		this.node = node;
		this.entries = entries;
	}

	void stage(List<Staging> copies) throws SQLException {
		for (List<Staging> chunk : ParameterBatches.exact(copies, (staging) -> staging.copy().bytes().length)) {
			List<@Nullable Object> parameters = new ArrayList<>();
			for (Staging staging : chunk) {
				KeyCopy copy = staging.copy();
				check(copy);
				parameters.add(staging.token());
				parameters.add(copy.bytes());
				parameters.add((copy.remaining() == KeyCopy.NEVER) ? null : copy.remaining());
			}
			String insert = INSERT.formatted(repeat("(?, ?, {now} + ?)", chunk.size(), ", "));
			this.session.update(this.session.dialect().upsert(insert, "token", "entry_value", "expires_at"),
					parameters);
		}
	}

	private void check(KeyCopy copy) {
		if (copy.kind() != KeyCopy.Kind.STRING) {
			throw new NodeCommandException("node '" + this.node + "' can only store Redis values of type string", null);
		}
		this.entries.checkValue(copy.bytes());
	}

	/**
	 * Moves copies into the table of entries, unless they are gone or have expired. A
	 * copy is deleted in the same transaction, so a second promotion cannot overwrite a
	 * newer value.
	 */
	void promote(List<KeyMove> moves) throws SQLException {
		Map<String, byte[]> keys = new LinkedHashMap<>();
		moves.forEach((move) -> keys.put(move.token(), move.key()));
		List<Entries.Expiring> rows = new ArrayList<>();
		List<String> tokens = keys.keySet().stream().sorted().toList();
		for (List<String> chunk : ParameterBatches.padded(tokens)) {
			this.session.forEachRow(LOCK_AND_READ.formatted(placeholders(chunk.size())), chunk, (row) -> {
				byte[] key = keys.get(Utf8.text(row.getBytes(1)));
				Entries.Row copy = Entries.mapRow(row);
				if (key != null && copy.live()) {
					rows.add(new Entries.Expiring(key, copy.value(), copy.expiresAtEpochMillis()));
				}
			});
		}
		discard(tokens);
		this.entries.putWithExpiry(rows);
	}

	void discard(List<String> tokens) throws SQLException {
		this.session.updateAll(DELETE, tokens);
	}

}
