package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.coordination.session.DuplicateParticipantException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Failure analyzer for participant ids that another live instance already uses. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class DuplicateParticipantFailureAnalyzer extends AbstractFailureAnalyzer<DuplicateParticipantException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, DuplicateParticipantException cause) {
		return new FailureAnalysis(
				"Another running instance of service '" + cause.getService() + "' already uses the participant id '"
						+ cause.getParticipantId() + "'.",
				"Set a different 'sm.participant.id' for each instance, or remove it to generate one. "
						+ "If the other instance crashed, wait until its session expires "
						+ "('sm.coordination.session-ttl') and start again.",
				cause);
	}

}
