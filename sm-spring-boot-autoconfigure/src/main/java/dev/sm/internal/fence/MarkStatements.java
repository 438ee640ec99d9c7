package dev.sm.internal.fence;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

/**
 * Statements that mark a transaction with a lock that blocks nobody, and that others can
 * see. A mark has 48 bits, and the number of an instance 16.
 *
 * @param mark is formatted with the instance, and has the mark as its parameter
 * @param unmark has the mark as its parameter; {@code null} if the mark ends with its
 * transaction
 * @param find selects the session and the mark of other instances' transactions; it is
 * formatted with a list of marks, and the instance
 * @param end is formatted with the mark, the instance and the session. It looks for the
 * mark again, because a pool or PgBouncer may have given the session to other work
 */
record MarkStatements(String mark, @Nullable String unmark, String find, String end) {

	/** The error of MySQL and MariaDB if the session no longer has the mark. */
	static final int NO_SUCH_SESSION = 1094;

	private static final String PG_MARK = "((classid::bigint << 16) | (objid::bigint >> 16))";

	private static final String PG_OTHERS = " from pg_locks where locktype = 'advisory' and mode = 'ShareLock' and "
			+ PG_MARK + " in (%1$s) and (objid::bigint & 65535) <> %2$s";

	private static final MarkStatements POSTGRESQL = new MarkStatements(
			"select pg_try_advisory_xact_lock_shared((?::bigint << 16) | %1$s)", null,
			"select pid, " + PG_MARK + PG_OTHERS, "select pg_terminate_backend(pid)" + PG_OTHERS + " and pid = %3$s");

	/**
	 * Locks are exclusive here, and can only be looked up by name. So each name has its
	 * session in it, and a second lock, which stays, tells whose session that is.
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
	 * Returns the statements for a database. An unknown product gets PostgreSQL's, and
	 * rejects the first of them.
	 */
	static MarkStatements of(Dialect dialect) {
		return (dialect == Dialect.MYSQL) ? MYSQL : POSTGRESQL;
	}

}
