package dev.sm.internal.cache.migration;

/**
 * What {@link FollowerStateMachine} asks {@link MigrationParticipant} to do.
 */
sealed interface FollowerAction {

	/** Request to start every operation in this view from now on. */
	record Adopt(Phase.View view) implements FollowerAction {

	}

	/**
	 * Request to wait until no operation from an earlier view can have an effect,
	 * answered with {@link FollowerEvent.Drained} or {@link FollowerEvent.DrainFailed}.
	 */
	record Drain(Phase.View view) implements FollowerAction {

	}

	/**
	 * Request to write the confirmation, bound to the session, if the phase's document is
	 * unchanged; answered with {@link FollowerEvent.Written} or
	 * {@link FollowerEvent.Failed}.
	 */
	record Confirm(String session, Phase.View view, long revision) implements FollowerAction {

	}

}
