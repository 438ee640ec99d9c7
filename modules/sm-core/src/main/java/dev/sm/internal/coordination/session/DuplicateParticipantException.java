package dev.sm.internal.coordination.session;

import dev.sm.internal.start.StartFailureException;

/**
 * Thrown when another live instance already uses the id of this one.
 */
@SuppressWarnings("serial")
public class DuplicateParticipantException extends StartFailureException {

	public DuplicateParticipantException(String participantId, String service) {
		super("Another running instance of service '" + service + "' already uses the participant id '" + participantId
				+ "'.",
				"Set a different 'sm.participant.id' for each instance, or remove it to generate one. "
						+ "If the other instance crashed, wait until its session expires "
						+ "('sm.coordination.session-ttl') and start again.");
	}

}
