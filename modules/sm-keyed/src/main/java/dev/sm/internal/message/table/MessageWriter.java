package dev.sm.internal.message.table;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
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

import org.springframework.jdbc.core.ConnectionCallback;

import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The statements of senders, which insert messages, and set or cancel timers.
 * Thread-safe.
 */
public final class MessageWriter {

	private static final int MAX_ROWS_PER_INSERT = 250;

	/** The columns that are overwritten when an existing timer is set again. */
	private static final String[] RESET_BY_SCHEDULE = { "id", "shard", "shard_count", "due_at", "next_at", "attempts",
			"postponed", "payload", "trace", "context", "error" };

	/** The columns for which {@link #newRows} returns a parameter, in that order. */
	static final String PARAMETERS = "key_hash, service, inbox, timer, entry_key, id, shard, shard_count, due_at, next_at, payload, trace, context";

	static final String COLUMNS = PARAMETERS + ", attempts, postponed, error";

	private static final String CONSTANTS = ", 0, false, null";

	/** The values of a new row, in the order of {@link #COLUMNS}. */
	static final String NAMED_VALUES = PARAMETERS + CONSTANTS;

	private static final String VALUES = Statements.placeholders(PARAMETERS.split(",").length) + CONSTANTS;

	private static final String INSERT_MESSAGES = "insert into %s (" + COLUMNS + ") values %s";

	private static final String INSERT_TIMERS = "insert into %s (seq, timer_name, " + COLUMNS + ") values %s";

	private static final String INSERT_TIMERS_IF_ABSENT_MYSQL = INSERT_TIMERS + " on duplicate key update id = id";

	private static final String DELETE_TIMER = "delete %s from %s where key_hash = ? and service = ? and inbox = ? and seq = ?";

	private final MessageSql sql;

	private final MessageDatabase database;

	private final BulkChanges bulk;

	/** Only on PostgreSQL. */
	private final @Nullable MessageSequence sequence;

	private final PacketLimit packets;

	MessageWriter(MessageSql sql, MessageDatabase database, BulkChanges bulk, @Nullable MessageSequence sequence,
			PacketLimit packets) {
		this.sql = sql;
		this.database = database;
		this.bulk = bulk;
		this.sequence = sequence;
		this.packets = packets;
	}

	/** Rejects a message that no statement can carry. */
	public void requireFits(NewMessage message) {
		if (message.maxBytes() > this.packets.batchBytes()) {
			Address to = message.to();
			String texts = to.key() + Objects.toString(to.timer(), "") + message.headers() + message.context();
			this.packets.requireFits(() -> "A message of inbox '" + to.inbox() + "'", message.payload(),
					texts.getBytes(StandardCharsets.UTF_8));
		}
	}

	private List<List<NewMessage>> batches(List<NewMessage> messages) {
		return Batches.split(messages, MAX_ROWS_PER_INSERT, this.packets.batchBytes(), NewMessage::maxBytes);
	}

	/** Prepares the messages of several writes for one statement of PostgreSQL. */
	public MessageClauses clausesOf(List<List<NewMessage>> byWrite) {
		return new UnnestedMessages(this, Objects.requireNonNull(this.sequence), this.sql.table(), byWrite);
	}

	/**
	 * Inserts messages of one inbox in their order, and sets or removes timers, all or
	 * none. Each statement writes many rows, because a round trip for each row would undo
	 * the gain of committing them together.
	 * @param timeoutSeconds for each statement that may wait for a lock; with 0, only the
	 * transaction's timeout applies
	 */
	public void insert(List<NewMessage> all, int timeoutSeconds) {
		ConnectionCallback<Boolean> statements = (connection) -> {
			for (List<NewMessage> batch : batches(all.stream().filter((each) -> !each.to().isTimer()).toList())) {
				insertMessages(connection, timeoutSeconds, batch);
			}
			for (List<NewMessage> batch : batches(lastTimers(all))) {
				writeTimers(connection, timeoutSeconds, batch);
			}
			return true;
		};
		boolean oneStatement = all.size() == 1 && !all.getFirst().isRemoval();
		this.database.write(oneStatement ? statements : Statements.inOneTransaction(statements));
	}

	/**
	 * Returns the last value of each timer, because one upsert must not contain a row
	 * twice. They are sorted, so that two transactions lock them in the same order and
	 * cannot deadlock.
	 */
	static List<NewMessage> lastTimers(List<NewMessage> all) {
		Map<String, NewMessage> timers = new TreeMap<>();
		for (NewMessage message : all) {
			if (message.to().isTimer()) {
				timers.put(message.to().timerId(), message);
			}
		}
		return List.copyOf(timers.values());
	}

	private void insertMessages(Connection connection, int timeoutSeconds, List<NewMessage> messages)
			throws SQLException {
		String values = repeat("(" + VALUES + ")", messages.size(), ", ");
		if (this.sequence != null) {
			this.sequence.insert(connection, messages.getFirst().to().inbox(), COLUMNS, values, newRows(messages));
		}
		else {
			Statements.execute(connection, timeoutSeconds, INSERT_MESSAGES.formatted(this.sql.table(), values),
					newRows(messages));
		}
	}

	/** Upserts timers, and then deletes those that are a {@link NewMessage#removal}. */
	private void writeTimers(Connection connection, int timeoutSeconds, List<NewMessage> timers) throws SQLException {
		Statements.execute(connection, timeoutSeconds, replacingTimers(forTimers(INSERT_TIMERS, timers.size())),
				newRows(timers));
		List<RowId> removals = timers.stream()
			.filter(NewMessage::isRemoval)
			.map((each) -> new RowId(each.to().hash(), each.to().timerSeq(), each.id()))
			.toList();
		if (!removals.isEmpty()) {
			this.bulk.deleteOwn(connection, timers.getFirst().to().inbox(), removals);
		}
	}

	/** Turns an insert of timers into a statement that replaces the existing ones. */
	String replacingTimers(String insert) {
		return this.sql.dialect().upsert(insert, "key_hash, service, inbox, seq", RESET_BY_SCHEDULE);
	}

	private String forTimers(String insert, int rows) {
		return insert.formatted(this.sql.table(), repeat("(?, ?, " + VALUES + ")", rows, ", "));
	}

	/**
	 * Returns the SQL parameters for new rows. Those of a timer begin with its
	 * {@code seq} and its name. The database generates the {@code seq} of a message.
	 */
	List<Object> newRows(List<NewMessage> messages) {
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
			this.database.write(forTimers(INSERT_TIMERS_IF_ABSENT_MYSQL, 1),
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
