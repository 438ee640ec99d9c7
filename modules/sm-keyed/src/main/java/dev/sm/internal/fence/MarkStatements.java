package dev.sm.internal.fence;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import org.jspecify.annotations.Nullable;

/**
 * The SQL with which {@link OrphanedTransactionReaper} marks, finds and ends transactions
 * in one database product. A mark is a number of 48 bits that stands for a shard. A
 * transaction takes an advisory lock with that number, which blocks nobody, but which
 * other sessions can see. A number of 16 bits tells which instance has set it.
 *
 * @param verb begins a statement that evaluates expressions
 * @param mark the expression that marks the current transaction. It is formatted with the
 * instance's number, and has the mark as its JDBC parameter
 * @param unmark the expression that removes the mark that is its JDBC parameter;
 * {@code null} if the database does that at the end of the transaction
 * @param findOthers selects the session and the mark of other instances' transactions. It
 * is formatted with a list of marks, and this instance's number
 * @param kill ends a session. It is formatted with the mark, this instance's number and
 * the session. It looks for the mark again, because a pool or PgBouncer may have given
 * the session to other work meanwhile. If the mark is gone, MySQL and MariaDB report an
 * unknown session
 */
record MarkStatements(String verb, String mark, @Nullable String unmark, String findOthers, String kill) {

	/**
	 * The upper 48 bits of the lock's number are the mark, and the lower 16 the instance.
	 */
	private static final String MARK_POSTGRESQL = "pg_try_advisory_xact_lock_shared((?::bigint << 16) | %1$s)";

	/**
	 * The view {@code pg_locks} has the upper half of a lock's number in {@code classid},
	 * and the lower half in {@code objid}.
	 */
	private static final String FIND_POSTGRESQL = """
			select pid, ((classid::bigint << 16) | (objid::bigint >> 16)) from pg_locks
			where locktype = 'advisory' and mode = 'ShareLock'
			  and ((classid::bigint << 16) | (objid::bigint >> 16)) in (%1$s) and (objid::bigint & 65535) <> %2$s""";

	private static final String KILL_POSTGRESQL = """
			select pg_terminate_backend(pid) from pg_locks
			where locktype = 'advisory' and mode = 'ShareLock'
			  and ((classid::bigint << 16) | (objid::bigint >> 16)) in (%1$s) and (objid::bigint & 65535) <> %2$s and pid = %3$s""";

	/**
	 * MySQL's named locks are exclusive, and can only be looked up by name. So a mark's
	 * name includes the session's id, which keeps two transactions from competing for it.
	 * A second lock, {@code sm-of-<instance>-<session>}, lasts as long as the session,
	 * and tells which instance it belongs to.
	 */
	private static final String MARK_MYSQL = """
			coalesce(is_used_lock(concat('sm-of-%1$s-', connection_id())),
			get_lock(concat('sm-of-%1$s-', connection_id()), 0)), get_lock(concat('sm-', ?, '-', connection_id()), 0)""";

	private static final String UNMARK_MYSQL = "release_lock(concat('sm-', ?, '-', connection_id()))";

	private static final String FIND_MYSQL = """
			select p.id, m.mark from information_schema.processlist p,
			  json_table('[%1$s]', '$[*]' columns (mark bigint path '$')) m
			where if(is_used_lock(concat('sm-', m.mark, '-', p.id)), is_free_lock(concat('sm-of-%2$s-', p.id)), 0)""";

	private static final String KILL_MYSQL = "kill coalesce(is_used_lock('sm-%1$s-%3$s'), 0)";

	/**
	 * Returns the statements for a database. An unknown product gets PostgreSQL's. If it
	 * rejects them when they are first tried, its transactions are not marked.
	 */
	static MarkStatements of(Dialect dialect) {
		return (dialect == Dialect.MYSQL) ? new MarkStatements("do", MARK_MYSQL, UNMARK_MYSQL, FIND_MYSQL, KILL_MYSQL)
				: new MarkStatements("select", MARK_POSTGRESQL, null, FIND_POSTGRESQL, KILL_POSTGRESQL);
	}

	/** Returns a statement that sets or removes a number of marks. */
	String statement(String expression, int marks) {
		return this.verb + " " + Statements.repeat(expression, marks, ", ");
	}

}
