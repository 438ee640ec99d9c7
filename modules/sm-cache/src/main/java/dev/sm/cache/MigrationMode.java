package dev.sm.cache;

/** How keys reach their new nodes in a {@linkplain PoolMigrations migration}. */
public enum MigrationMode {

	/** Values are copied to their new nodes. */
	ACTIVE,

	/**
	 * Only values that are read or written during the migration move. The others that
	 * should have moved are lost when you end it, so this suits values that expire soon.
	 */
	PASSIVE

}
