package dev.sm.internal.cache.migration;

/**
 * Input of the state machine with which an instance follows the phases of a pool.
 */
sealed interface FollowerEvent {

	/** Start of a session. */
	record Began(String session) implements FollowerEvent {

	}

	/** End of the session. */
	record Ended() implements FollowerEvent {

	}

	/** Current phase of the pool. */
	record Seen(Phase phase, long revision) implements FollowerEvent {

	}

	/**
	 * Notification that no operation from before the adoption of a view can have an
	 * effect any more.
	 */
	record Drained(Phase.View view) implements FollowerEvent {

	}

	/**
	 * Response to a confirmation.
	 *
	 * @param applied whether it was written; if not, the phase has changed
	 */
	record Written(boolean applied) implements FollowerEvent {

	}

	/** Failure of a request. */
	record Failed() implements FollowerEvent {

	}

	/** Passage of time. */
	record Tick() implements FollowerEvent {

	}

}
