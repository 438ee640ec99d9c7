package dev.sm.internal.message.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.message.Inbox;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inserts messages on PostgreSQL, and makes sure that their sequence numbers keep them in
 * order. A new message would overtake older ones if the sequence is behind the rows, as
 * after logical replication, or if each connection caches numbers.
 * <p>
 * A periodic check would come too late for the first messages after a switchover. So each
 * insert itself has the condition that the sequence is still the one that was checked. If
 * it is not, the sender checks and repairs it first. Rows that are imported later change
 * nothing that this condition sees, so an insert also fails if its key has a row with a
 * higher number. MySQL and MariaDB need none of this, because their counter follows the
 * inserted rows. Thread-safe.
 */
final class MessageSequence {

	private static final Logger logger = LoggerFactory.getLogger(Inbox.class);

	private static final String FIND_SEQUENCE = """
			select name, has_sequence_privilege(name, 'select') from pg_get_serial_sequence(?, 'seq') name""";

	/** Changes with the server, and whenever the sequence is altered or created anew. */
	private static final String IDENTITY = "concat(%s, ' ', pg_relation_filepath('%s'))";

	private static final String INSPECT = """
			select %s, (select seqcache from pg_sequence where seqrelid = to_regclass('%s'))""";

	private static final String HIGHEST_STORED = """
			select max(seq) from %s where service = ? and inbox = ? and timer = false and shard_count > 0""";

	/** Takes a number by an insert, which needs no privilege on the sequence. */
	private static final String TAKE_NUMBER = """
			insert into %1$s (key_hash, service, inbox, id, timer, entry_key, shard, shard_count,
			  due_at, next_at, attempts, payload)
			values ('', '', '', '', false, '', 0, 0, 0, 0, 0, '') returning seq;
			delete from %1$s where key_hash = ''""";

	/**
	 * Never lowers the sequence: the lock excludes a second repair, and the margin covers
	 * the numbers that other senders take meanwhile.
	 */
	private static final String ADVANCE = "select setval('%1$s', greatest(nextval('%1$s'), %2$s) + 1000000)"
			+ " from pg_advisory_xact_lock('%1$s'::regclass::bigint)";

	private static final String STOP_CACHING = "alter sequence %s cache 1";

	private static final String INSERT = "insert into %s as n (%s) select * from (values %s) v where %s returning seq, %s";

	/**
	 * Fails the statement, by a division by zero, if the new row has overtaken an older
	 * one. A serializable transaction does not look, because each sender's read would
	 * conflict with the inserts of the others.
	 */
	private static final String REQUIRE_LAST = """
			1 / case when current_setting('transaction_isolation') = 'serializable' then 1
			  when exists (select 1 from %s o where o.key_hash = n.key_hash and o.service = n.service
			    and o.inbox = n.inbox and o.seq > n.seq) then 0
			  else 1 end""";

	/** What the last insert of each inbox has seen. */
	private final Map<String, Position> positions = new ConcurrentHashMap<>();

	private final String table;

	private final String service;

	private final String sequence;

	private final String identity;

	/** A condition whose parameters are the components of a {@link Position}. */
	private final String unchanged;

	private final String requireLast;

	/**
	 * @param citus whether the database has Citus, which allows no subquery in the result
	 * of an insert
	 */
	MessageSequence(Connection connection, String table, String service, boolean citus) throws SQLException {
		Map.Entry<String, Boolean> found = Statements.query(connection, 0, FIND_SEQUENCE, List.of(table),
				(row, number) -> Map.entry(Objects.requireNonNull(row.getString(1),
						"The column 'seq' of " + table + " must be an identity column"), row.getBoolean(2)))
			.get(0);
		this.table = table;
		this.service = service;
		this.requireLast = citus ? "1" : REQUIRE_LAST.formatted(table);
		this.sequence = found.getKey();
		this.identity = IDENTITY.formatted(Dialect.POSTGRESQL.serverId(), this.sequence);
		// setval() keeps the identity, so also compare the value if the user may read it
		this.unchanged = this.identity + " = ? and ? <= "
				+ (found.getValue() ? "(select last_value from " + this.sequence + ")" : Long.MAX_VALUE);
	}

	/**
	 * Inserts messages of one inbox.
	 * @param values SQL for the rows, each in parentheses
	 * @throws IllegalStateException if the sequence needs a repair, and that fails
	 */
	void insert(Connection connection, String inbox, String columns, String values, List<Object> parameters)
			throws SQLException {
		Position last = positionOf(List.of(inbox));
		List<Object> withPosition = new ArrayList<>(parameters);
		String identity = last.identity();
		try {
			List<Long> seqs = insertIf(connection, isUnchanged(last, withPosition), columns, values, withPosition);
			if (seqs.isEmpty()) {
				identity = checkAndRepair(connection, inbox);
				seqs = insertIf(connection, "true", columns, values, parameters);
			}
			this.positions.put(inbox, new Position(identity, Collections.max(seqs)));
		}
		catch (SQLException ex) {
			if (!SqlErrors.isDivisionByZero(ex)) {
				throw ex;
			}
			// The transaction has failed, so only the next one can repair the sequence.
			this.positions.clear();
			throw new IllegalStateException("The sequence " + this.sequence + " is behind the rows of inbox '" + inbox
					+ "', so this message would have overtaken older ones. Send it again", ex);
		}
	}

	/**
	 * Returns the position that an insert for some inboxes must find. If one of them
	 * needs a check first, no sequence has that position.
	 */
	Position positionOf(Collection<String> inboxes) {
		return inboxes.stream()
			.map((inbox) -> this.positions.getOrDefault(inbox, Position.UNCHECKED))
			.reduce((one, other) -> one.identity().equals(other.identity())
					? new Position(one.identity(), Math.max(one.seq(), other.seq())) : Position.UNCHECKED)
			.orElse(Position.UNCHECKED);
	}

	/** Returns the condition of an insert, and adds its parameters to the list. */
	String isUnchanged(Position position, List<Object> parameters) {
		Collections.addAll(parameters, position.identity(), position.seq());
		return this.unchanged;
	}

	/** Returns the expression that an insert into the table {@code n} must return. */
	String requireLast() {
		return this.requireLast;
	}

	/** Records an insert. An inbox that needs a check meanwhile still gets that check. */
	void recordReached(Collection<String> inboxes, Position reached) {
		inboxes.forEach((inbox) -> this.positions.replace(inbox, reached));
	}

	private List<Long> insertIf(Connection connection, String condition, String columns, String values,
			List<Object> parameters) throws SQLException {
		return IndexedStatements.query(connection, 0,
				INSERT.formatted(this.table, columns, values, condition, this.requireLast), parameters,
				(row, number) -> row.getLong(1));
	}

	/** Repairs the sequence if an inbox needs that, and returns its identity before. */
	private String checkAndRepair(Connection connection, String inbox) throws SQLException {
		Map.Entry<String, Long> found = Statements
			.query(connection, 0, INSPECT.formatted(this.identity, this.sequence), List.of(),
					(row, number) -> Map.entry(row.getString(1), row.getLong(2)))
			.get(0);
		if (found.getValue() > 1) {
			repair(connection, "lets each connection cache " + found.getValue() + " numbers",
					STOP_CACHING.formatted(this.sequence));
		}
		long highest = IndexedStatements
			.query(connection, 0, HIGHEST_STORED.formatted(this.table), List.of(this.service, inbox),
					(row, number) -> row.getLong(1))
			.get(0);
		if (highest > 0 && IndexedStatements
			.query(connection, 0, TAKE_NUMBER.formatted(this.table), List.of(), (row, number) -> row.getLong(1))
			.get(0) < highest) {
			repair(connection, "is behind the stored number " + highest, ADVANCE.formatted(this.sequence, highest));
		}
		return found.getKey();
	}

	private void repair(Connection connection, String fault, String sql) {
		String problem = "The sequence " + this.sequence + " " + fault
				+ ", so new messages would overtake older ones. ";
		try (Statement statement = connection.createStatement()) {
			statement.execute(sql);
			logger.warn("{}sm has repaired it with: {}", problem, sql);
		}
		catch (SQLException ex) {
			throw new IllegalStateException(problem + "sm could not repair it. Run this as its owner: " + sql, ex);
		}
	}

	/** The identity of a sequence that was checked, and a number that it has reached. */
	record Position(String identity, long seq) {

		static final Position UNCHECKED = new Position("", 0);

	}

}
