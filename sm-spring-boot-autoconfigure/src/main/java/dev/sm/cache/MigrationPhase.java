package dev.sm.cache;

/**
 * Phase of a pool's migration.
 */
public enum MigrationPhase {

	/** No migration is running. */
	STABLE,

	/** Leftovers are removed from the new nodes; all instances use the old nodes. */
	PURGE,

	/** All instances learn about the migration; keys are on their old nodes. */
	AWARE,

	/** The migration was reversed: no key moves until all marks are gone. */
	SETTLE,

	/** Keys move. */
	RUN,

	/** Values that are left on old nodes are no longer read. */
	CLOSED,

	/** All instances switch to the new nodes. */
	NEW,

	/** The migration is aborted before any key has moved. */
	CANCEL

}
