package dev.sm.internal.message.table;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.fence.EpochTable.Row;
import dev.sm.internal.jdbc.Statements;
import dev.sm.shard.Shard;

import static dev.sm.internal.message.table.MessageSql.PAGE;

/**
 * The rows that tell a shard's next owner whether the previous one has crashed while it
 * was delivering messages. Thread-safe.
 */
public final class ListeningMarkers {

	private final EpochTable epochs;

	private final MessageDatabase database;

	ListeningMarkers(EpochTable epochs, MessageDatabase database) {
		this.epochs = epochs;
		this.database = database;
	}

	/**
	 * Records that this instance delivers messages for some shards, by a marker row for
	 * each in the table of epochs. A planned drop deletes the marker, so one that is
	 * already there means that the previous owner has crashed.
	 * @return the ids of all shards of the service that had a marker before this call
	 */
	public Set<String> markListening(List<? extends Shard> shards) {
		List<Row> rows = shards.stream().map(this::marker).toList();
		return this.database.execute(Statements.autoCommitted((connection) -> {
			List<Row> existing = this.epochs.list(connection, rows.get(0).service());
			for (int from = 0; from < rows.size(); from += PAGE) {
				this.epochs.raise(connection, rows.subList(from, Math.min(from + PAGE, rows.size())), 0);
			}
			return existing.stream().map(Row::shard).collect(Collectors.toSet());
		}));
	}

	public void unmarkListening(Shard shard) {
		this.database.execute(Statements.autoCommitted((connection) -> {
			this.epochs.delete(connection, List.of(marker(shard)), 0);
			return true;
		}));
	}

	private Row marker(Shard shard) {
		return new Row(Row.of(shard).service() + "/inboxes", shard.id(), shard.epoch());
	}

}
