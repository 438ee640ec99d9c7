package dev.sm.internal.message.table;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;

import dev.sm.internal.keyed.sql.Unnest;
import dev.sm.internal.message.table.MessageSequence.Position;

/**
 * The clauses for writes that have messages or timers, which they pass as arrays. Not
 * thread-safe.
 */
final class UnnestedMessages implements MessageClauses {

	private static final String TIMERS = "timers as materialized (select * from %s t (seq, timer_name, "
			+ MessageWriter.PARAMETERS + ", ordinal)), ";

	private static final String SAME_TIMER = "m.key_hash = t.key_hash and m.service = t.service and m.inbox = t.inbox and m.seq = t.seq";

	/**
	 * Locks the existing timers, and excludes each write that has one which it cannot
	 * lock in the version that this statement sees. If another transaction has just
	 * updated or replaced the row, this statement could not remove the new one.
	 */
	private static final String HAS_NO_LOCKED_TIMER = """
			ordinal <> all (array(select ordinal from timers t where (select ctid from %1$s m where %2$s)
			  is distinct from (select ctid from %1$s m where %2$s for update skip locked)))""";

	private static final String INSERT_MESSAGES = """
			, messages as (insert into %s as n (%s) select %s from %s v (%s, ordinal) where %s returning seq, %s)""";

	private static final String SET_TIMERS = """
			insert into %s (seq, timer_name, %s) select seq, timer_name, %s from timers where payload <> '' and %s""";

	/** The ids are compared too, because partitions have rows with equal addresses. */
	private static final String REMOVE_TIMERS = """
			, removals as materialized (select m.ctid as address, m.id
			  from timers t, lateral (select ctid, id from %1$s m where %2$s offset 0) m where t.payload = '' and %3$s),
			removed as (delete from %1$s where ctid = any (array(select address from removals))
			  and id = any (array(select id from removals)))""";

	private final MessageWriter writer;

	private final MessageSequence sequence;

	private final String table;

	private final List<List<Object>> messages = new ArrayList<>();

	private final List<List<Object>> timers = new ArrayList<>();

	private final Set<String> inboxes = new HashSet<>();

	/** The ordinals of the writes that have a message, as opposed to only timers. */
	private final Set<Integer> senders = new HashSet<>();

	private final Position position;

	private boolean removesTimers;

	UnnestedMessages(MessageWriter writer, MessageSequence sequence, String table, List<List<NewMessage>> byWrite) {
		this.writer = writer;
		this.sequence = sequence;
		this.table = table;
		for (int i = 0; i < byWrite.size(); i++) {
			add(i + 1, byWrite.get(i));
		}
		this.position = sequence.positionOf(this.inboxes);
	}

	private void add(int ordinal, List<NewMessage> all) {
		for (NewMessage message : all) {
			if (!message.to().isTimer()) {
				this.messages.add(row(message, ordinal));
				this.inboxes.add(message.to().inbox());
				this.senders.add(ordinal);
			}
		}
		// If two writes set the same timer, PostgreSQL rejects the statement.
		for (NewMessage timer : MessageWriter.lastTimers(all)) {
			this.timers.add(row(timer, ordinal));
			this.removesTimers |= timer.isRemoval();
		}
	}

	private List<Object> row(NewMessage message, int ordinal) {
		List<Object> row = this.writer.newRows(List.of(message));
		row.add(ordinal);
		return row;
	}

	@Override
	public String inputs(List<Object> parameters) {
		return this.timers.isEmpty() ? "" : TIMERS.formatted(Unnest.of(this.timers, parameters));
	}

	@Override
	public String isWritable(List<Object> parameters) {
		StringJoiner conditions = new StringJoiner(" and ");
		if (!this.messages.isEmpty()) {
			parameters.add(this.senders.toArray(Integer[]::new));
			conditions.add("(ordinal <> all (?::int[]) or (select "
					+ this.sequence.isUnchanged(this.position, parameters) + "))");
		}
		if (!this.timers.isEmpty()) {
			conditions.add(HAS_NO_LOCKED_TIMER.formatted(this.table, SAME_TIMER));
		}
		return conditions.toString();
	}

	@Override
	public String writes(String isWritten, List<Object> parameters) {
		StringBuilder sql = new StringBuilder();
		if (!this.messages.isEmpty()) {
			sql.append(INSERT_MESSAGES.formatted(this.table, MessageWriter.COLUMNS, MessageWriter.NAMED_VALUES,
					Unnest.of(this.messages, parameters), MessageWriter.PARAMETERS, isWritten,
					this.sequence.requireLast()));
		}
		if (!this.timers.isEmpty()) {
			String insert = SET_TIMERS.formatted(this.table, MessageWriter.COLUMNS, MessageWriter.NAMED_VALUES,
					isWritten);
			sql.append(", scheduled as (").append(this.writer.replacingTimers(insert)).append(")");
		}
		if (this.removesTimers) {
			sql.append(REMOVE_TIMERS.formatted(this.table, SAME_TIMER, isWritten));
		}
		return sql.toString();
	}

	@Override
	public String highestSeq() {
		return this.messages.isEmpty() ? "0" : "(select max(seq) from messages)";
	}

	@Override
	public void recordInserted(long highestSeq) {
		if (highestSeq > 0) {
			this.sequence.recordReached(this.inboxes, new Position(this.position.identity(), highestSeq));
		}
	}

}
