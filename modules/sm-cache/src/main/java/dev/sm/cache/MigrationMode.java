package dev.sm.cache;

/** How keys reach their new nodes in a {@linkplain PoolMigrations migration}. */
public enum MigrationMode {

	/** Values are copied to their new nodes. */
	ACTIVE,

	/**
	 * Only values that are read or written during the migration move. The others that
	 * should have moved are lost when you end it, so this suits values that expire soon.
	 * <p>
	 * A request waits for the move of its keys, so a {@code multiGet} of hundreds of keys
	 * can time out on database nodes. If a move fails, or takes more than half of the
	 * pool's timeout, the old node serves the request, and the next use retries the move.
	 */
	PASSIVE

}
