package dev.sm.internal.state.group;

import java.util.List;
import java.util.Set;

import dev.sm.internal.state.table.JdbcStateTable;
import org.jspecify.annotations.Nullable;

/** Commits the writes of several keys together, in one database product. Thread-safe. */
interface GroupWriter {

	/**
	 * Returns {@code null} if keys cannot share a statement in the table's database.
	 * @param maxWaitSeconds the longest that a group may wait for a lock
	 */
	static @Nullable GroupWriter of(JdbcStateTable table, int maxWaitSeconds) {
		return switch (table.sharing()) {
			case POSTGRESQL -> new PostgreSqlGroupWriter(table);
			case MYSQL -> new MySqlGroupWriter(table, false, maxWaitSeconds);
			case MARIADB -> new MySqlGroupWriter(table, true, maxWaitSeconds);
			case NONE -> null;
		};
	}

	/** Returns a value that is equal for the writes that may be in one group. */
	default Object queueOf(KeyWrite write) {
		return true;
	}

	/**
	 * Commits writes with all that they carry, and notifies the owners of their messages.
	 * It skips a write whose row is locked or has changed, or whose shard has a later
	 * owner, and may then skip the others too. This thread must have no transaction.
	 * @return the writes that have committed. Nothing of the others was stored
	 * @throws GroupRejectedException if the database has failed the group, and nothing
	 * was stored. After any other exception, the group may have committed
	 */
	Set<KeyWrite> write(List<KeyWrite> writes);

}
