package dev.sm.event;

/**
 * Phase of a migration, which moves keys between the nodes of a cache pool. All instances
 * pass through the phases together, so that they agree on where a key is.
 * <p>
 * Unstable: the phases follow an internal protocol, so any release may change them.
 */
public enum MigrationPhase {

	/** No migration is running. */
	STABLE,

	/**
	 * Outdated copies of keys are removed from the new nodes. All instances still use the
	 * old nodes.
	 */
	PURGE,

	/** All instances learn about the migration; keys are on their old nodes. */
	AWARE,

	/**
	 * The migration was aborted, and the moves that were in progress are completed,
	 * before the keys move back.
	 */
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
