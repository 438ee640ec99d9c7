package dev.sm.internal.fence;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

/**
 * The SQL with which {@link OrphanedTransactionReaper} marks, finds and ends transactions
 * in one database product. A mark is a number of 48 bits that stands for a shard. A
 * transaction takes an advisory lock with that number, which blocks nobody, but which
 * other sessions can see. A number of 16 bits tells which instance has set it.
 *
 * @param mark marks the current transaction. It is formatted with the instance's number,
 * and has the mark as its JDBC parameter
 * @param unmark removes the mark that is its JDBC parameter; {@code null} if the database
 * does that at the end of the transaction
 * @param findOthers selects the session and the mark of other instances' transactions. It
 * is formatted with a list of marks, and this instance's number
 * @param kill ends a session. It is formatted with the mark, this instance's number and
 * the session. It looks for the mark again, because a pool or PgBouncer may have given
 * the session to other work meanwhile
 */
record MarkStatements(String mark, @Nullable String unmark, String findOthers, String kill) {

	/**
	 * The error code of MySQL and MariaDB for a {@code kill} of an unknown session. The
	 * terminating statement causes it if the session no longer has the mark.
	 */
	static final int NO_SUCH_SESSION = 1094;

	/**
	 * Extracts the mark from a row of {@code pg_locks}, which splits a lock's 64 bits
	 * into two columns. The upper 48 are the mark, and the lower 16 the instance.
	 */
	private static final String PG_MARK = "((classid::bigint << 16) | (objid::bigint >> 16))";

	/**
	 * Selects the locks that have one of the given marks and another instance's number.
	 */
	private static final String PG_OTHERS = " from pg_locks where locktype = 'advisory' and mode = 'ShareLock' and "
			+ PG_MARK + " in (%1$s) and (objid::bigint & 65535) <> %2$s";

	private static final MarkStatements POSTGRESQL = new MarkStatements(
			"select pg_try_advisory_xact_lock_shared((?::bigint << 16) | %1$s)", null,
			"select pid, " + PG_MARK + PG_OTHERS, "select pg_terminate_backend(pid)" + PG_OTHERS + " and pid = %3$s");

	/**
	 * MySQL's named locks are exclusive, and can only be looked up by name. So a mark's
	 * name includes the session's id, which keeps two transactions from competing for it.
	 * A second lock, {@code sm-of-<instance>-<session>}, lasts as long as the session,
	 * and tells which instance it belongs to.
	 */
	private static final MarkStatements MYSQL = new MarkStatements(
			"""
					do coalesce(is_used_lock(concat('sm-of-%1$s-', connection_id())),
					get_lock(concat('sm-of-%1$s-', connection_id()), 0)), get_lock(concat('sm-', ?, '-', connection_id()), 0)""",
			"do release_lock(concat('sm-', ?, '-', connection_id()))", """
					select p.id, m.mark from information_schema.processlist p,
					json_table('[%1$s]', '$[*]' columns (mark bigint path '$')) m
					where if(is_used_lock(concat('sm-', m.mark, '-', p.id)),
					is_free_lock(concat('sm-of-%2$s-', p.id)), 0)""", "kill coalesce(is_used_lock('sm-%1$s-%3$s'), 0)");

	/**
	 * Returns the statements for a database. An unknown product gets PostgreSQL's. If it
	 * rejects them when they are first tried, its transactions are not marked.
	 */
	static MarkStatements of(Dialect dialect) {
		return (dialect == Dialect.MYSQL) ? MYSQL : POSTGRESQL;
	}

}
