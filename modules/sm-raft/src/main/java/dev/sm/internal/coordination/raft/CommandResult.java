package dev.sm.internal.coordination.raft;

/**
 * Result of a command.
 *
 * @param revision the revision of the keys that it wrote, else that of the store
 * @param text the session that has ended, or the reason for a rejection, else empty
 */
record CommandResult(Kind kind, long revision, String text) {

	static CommandResult of(boolean applied, long revision) {
		return new CommandResult(applied ? Kind.APPLIED : Kind.NOT_APPLIED, revision, "");
	}

	static CommandResult sessionLost(String id, long revision) {
		return new CommandResult(Kind.SESSION_LOST, revision, id);
	}

	static CommandResult refused(String reason, long revision) {
		return new CommandResult(Kind.REFUSED, revision, reason);
	}

	/** Kind of a result. */
	enum Kind {

		/** The command took effect. */
		APPLIED,

		/** A compare of the transaction did not hold. */
		NOT_APPLIED,

		/** The session of the command has ended. */
		SESSION_LOST,

		/** The store rejected the command. */
		REFUSED

	}

}
