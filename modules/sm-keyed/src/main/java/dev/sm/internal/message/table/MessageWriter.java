package dev.sm.internal.message.table;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;

import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.PacketLimit;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The statements of senders, which insert messages, and set or cancel timers.
 * Thread-safe.
 */
public final class MessageWriter {

	private static final int MAX_ROWS_PER_INSERT = 50;

	/** Covers the names and numbers of a row. */
	private static final int ROW_OVERHEAD_BYTES = 500;

	/** The columns that are overwritten when an existing timer is set again. */
	private static final String[] RESET_BY_SCHEDULE = { "id", "shard", "shard_count", "due_at", "next_at", "attempts",
			"postponed", "payload", "trace", "context", "error" };

	private static final String COLUMNS = "key_hash, service, inbox, timer, entry_key, "
			+ String.join(", ", RESET_BY_SCHEDULE);

	/** The values of a new row, in the order of {@link #COLUMNS}. */
	private static final String VALUES = "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, false, ?, ?, ?, null";

	private static final String INSERT_MESSAGES = "insert into %s (" + COLUMNS + ") values %s";

	private static final String INSERT_TIMERS = "insert into %s (seq, timer_name, " + COLUMNS + ") values %s";

	private static final String INSERT_TIMERS_IF_ABSENT_MYSQL = INSERT_TIMERS + " on duplicate key update id = id";

	private static final String DELETE_TIMER = "delete %s from %s where key_hash = ? and service = ? and inbox = ? and seq = ?";

	private final MessageSql sql;

	private final MessageDatabase database;

	/** Only on PostgreSQL. */
	private final @Nullable MessageSequence sequence;

	private final PacketLimit packets;

	MessageWriter(MessageSql sql, MessageDatabase database, @Nullable MessageSequence sequence, PacketLimit packets) {
		this.sql = sql;
		this.database = database;
		this.sequence = sequence;
		this.packets = packets;
	}

	/** Rejects a message that no statement can carry. */
	public void requireFits(NewMessage message) {
		if (sizeOf(message) > this.packets.batchBytes()) {
			Address to = message.to();
			String texts = to.key() + Objects.toString(to.timer(), "") + message.headers() + message.context();
			this.packets.requireFits(() -> "A message of inbox '" + to.inbox() + "'", message.payload(),
					texts.getBytes(StandardCharsets.UTF_8));
		}
	}

	private List<List<NewMessage>> batches(List<NewMessage> messages) {
		return Batches.split(messages, MAX_ROWS_PER_INSERT, this.packets.batchBytes(), MessageWriter::sizeOf);
	}

	/** Returns the most bytes that a row can have. */
	private static long sizeOf(NewMessage message) {
		long characters = (long) message.to().key().length() + Objects.toString(message.to().timer(), "").length();
		return ROW_OVERHEAD_BYTES + 3 * characters + message.payload().length + message.headers().length()
				+ message.context().length();
	}

	/**
	 * Inserts messages of one inbox in their order, and inserts or replaces timers. Each
	 * statement writes several rows, because a round trip for each row would undo the
	 * gain of committing many updates together.
	 */
	public void insert(List<NewMessage> all) {
		batches(all.stream().filter((message) -> !message.to().isTimer()).toList()).forEach(this::insertMessages);
		// One upsert must not contain a row twice, so keep only the last value of each
		// timer. Sort the timers, so that two statements lock them in the same order and
		// cannot deadlock.
		Map<String, NewMessage> timers = new TreeMap<>();
		for (NewMessage message : all) {
			if (message.to().isTimer()) {
				timers.put(message.to().timerId(), message);
			}
		}
		batches(List.copyOf(timers.values())).forEach((chunk) -> insert(
				this.sql.dialect()
					.upsert(forTimers(INSERT_TIMERS, chunk.size()), "key_hash, service, inbox, seq", RESET_BY_SCHEDULE),
				newRows(chunk)));
	}

	private void insertMessages(List<NewMessage> messages) {
		String values = repeat("(" + VALUES + ")", messages.size(), ", ");
		MessageSequence sequence = this.sequence;
		if (sequence != null) {
			this.database.write((connection) -> sequence.insert(connection, messages.get(0).to().inbox(), COLUMNS,
					values, newRows(messages)));
		}
		else {
			insert(INSERT_MESSAGES.formatted(this.sql.table(), values), newRows(messages));
		}
	}

	private void insert(String statement, List<Object> parameters) {
		this.database.write((connection) -> Statements.execute(connection, 0, statement, parameters));
	}

	private String forTimers(String insert, int rows) {
		return insert.formatted(this.sql.table(), repeat("(?, ?, " + VALUES + ")", rows, ", "));
	}

	/**
	 * Returns the SQL parameters for new rows. Those of a timer begin with its
	 * {@code seq} and its name. The database generates the {@code seq} of a message.
	 */
	private List<Object> newRows(List<NewMessage> messages) {
		List<Object> parameters = new ArrayList<>();
		for (NewMessage message : messages) {
			Address to = message.to();
			if (to.timer() != null) {
				Collections.addAll(parameters, to.timerSeq(), to.timer().getBytes(StandardCharsets.UTF_8));
			}
			Collections.addAll(parameters, to.hash(), this.sql.service(), to.inbox(), to.isTimer(),
					to.key().getBytes(StandardCharsets.UTF_8), message.id(), to.shard().id(), to.shard().count(),
					message.dueAtEpochMillis(), message.dueAtEpochMillis(), message.payload(), message.headers(),
					message.context());
		}
		return parameters;
	}

	/** Deletes a timer, whatever its id, and returns whether there was one. */
	public boolean removeTimer(Address to) {
		if (this.sql.dialect() == Dialect.MYSQL && this.database.hasTransaction()) {
			// On MySQL, a delete that finds no row locks a gap in the index, which can
			// deadlock with inserts of unrelated timers. So insert a placeholder with an
			// empty id if the timer is missing: then there is always a row to delete.
			insert(forTimers(INSERT_TIMERS_IF_ABSENT_MYSQL, 1),
					newRows(List.of(new NewMessage("", to, 0, new byte[0], "", ""))));
			if (this.database.write(this.sql.deleteRow(), this.sql.keyArgs(to.inbox(), to.hash(), to.timerSeq(), ""))) {
				return false;
			}
		}
		// Try twice. The first delete may wait for a listener that replaces its own timer
		// by a new row. Only a second statement sees that row, which would otherwise
		// survive the cancellation.
		String statement = DELETE_TIMER.formatted(this.sql.deleteAlias(), this.sql.byPrimaryKey());
		return IntStream.range(0, 2)
			.anyMatch((attempt) -> this.database.write(statement,
					this.sql.keyArgs(to.inbox(), to.hash(), to.timerSeq())));
	}

}
