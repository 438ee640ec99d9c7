package dev.sm.cache;

/** Mode of a migration: how keys reach their new nodes. */
public enum MigrationMode {

	/** Values are copied to their new nodes. */
	ACTIVE,

	/**
	 * Values expire on their old nodes; those that are read or written during the
	 * migration are moved.
	 */
	PASSIVE

}
