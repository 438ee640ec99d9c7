package dev.sm.internal.cache.migration;

import java.util.Map;

import dev.sm.coordination.Entry;
import org.jspecify.annotations.Nullable;

/**
 * Input of the state machine that executes a pool's migrations.
 */
sealed interface ControllerEvent {

	/** Start of a session. */
	record Began(String session) implements ControllerEvent {

	}

	/** End of the session. */
	record Ended() implements ControllerEvent {

	}

	/**
	 * Current documents of the pool.
	 *
	 * @param revision the revision at which they were read
	 * @param phase the phase, or {@code null} if there is no valid one
	 * @param controller the key of the election, or {@code null}
	 * @param confirmations the confirmations of participants, by their keys
	 */
	record Seen(long revision, @Nullable Phase phase, long phaseRevision, String phaseText, @Nullable Entry controller,
			Map<String, Confirmation> confirmations) implements ControllerEvent {

	}

	/** Response to a claim or a commit, or its failure; {@link Seen} shows the effect. */
	record CommitEnded() implements ControllerEvent {

	}

	/** Success of a job. */
	record Done(ControllerAction.Job job) implements ControllerEvent {

	}

	/** Failure of a job. */
	record Failed(ControllerAction.Job job) implements ControllerEvent {

	}

	/** Passage of time. */
	record Tick() implements ControllerEvent {

	}

}
