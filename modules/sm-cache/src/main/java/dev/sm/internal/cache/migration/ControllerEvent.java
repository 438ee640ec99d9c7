package dev.sm.internal.cache.migration;

import java.util.Map;

import dev.sm.coordination.Entry;
import org.jspecify.annotations.Nullable;

/**
 * What {@link MigrationStateMachine} is told about the store, its jobs and time.
 */
sealed interface ControllerEvent {

	/** This instance has a new session with the store. */
	record Began(String session) implements ControllerEvent {

	}

	/** The session has ended, so this instance cannot be the controller any more. */
	record Ended() implements ControllerEvent {

	}

	/**
	 * The documents of the pool were read, or have changed.
	 *
	 * @param revision the revision of the store at which they were read
	 * @param phase the phase, or {@code null} if the store has none that this instance
	 * can follow
	 * @param phaseText the stored text of the phase, whose unknown lines the next phase
	 * keeps
	 * @param controller the entry of the elected instance, or {@code null} if there is
	 * none
	 * @param confirmations the confirmations of the followers, by their keys in the store
	 */
	record Seen(long revision, @Nullable Phase phase, long phaseRevision, String phaseText, @Nullable Entry controller,
			Map<String, Confirmation> confirmations) implements ControllerEvent {

	}

	/**
	 * A commit has succeeded or failed. If it has changed the store, a {@link Seen}
	 * reports that.
	 */
	record CommitEnded() implements ControllerEvent {

	}

	/** A job has succeeded. */
	record Done(ControllerAction.Job job) implements ControllerEvent {

	}

	/** A job has failed, and may have done part of its work. */
	record Failed(ControllerAction.Job job) implements ControllerEvent {

	}

	/** A delay that the state machine asked for has passed. */
	record Tick() implements ControllerEvent {

	}

}
