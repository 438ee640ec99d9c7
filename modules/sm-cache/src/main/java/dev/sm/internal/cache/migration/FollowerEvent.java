package dev.sm.internal.cache.migration;

/**
 * What {@link FollowerStateMachine} is told about the store, its requests and time.
 */
sealed interface FollowerEvent {

	/** This instance has a new session with the store. */
	record Began(String session) implements FollowerEvent {

	}

	/** The session has ended, and the confirmation is deleted with it. */
	record Ended() implements FollowerEvent {

	}

	/** The phase was read from the store, where its document has this revision. */
	record Seen(Phase phase, long revision) implements FollowerEvent {

	}

	/** No operation that began before this view was adopted can still have an effect. */
	record Drained(Phase.View view) implements FollowerEvent {

	}

	/**
	 * The store has answered the request to write a confirmation.
	 *
	 * @param applied whether it was written; if not, the phase has changed
	 */
	record Written(boolean applied) implements FollowerEvent {

	}

	/** A request to drain has failed. A confirmation may still be under way. */
	record DrainFailed() implements FollowerEvent {
	}

	/** A request to confirm has failed. */
	record Failed() implements FollowerEvent {

	}

	/** A delay that the state machine asked for has passed. */
	record Tick() implements FollowerEvent {

	}

}
