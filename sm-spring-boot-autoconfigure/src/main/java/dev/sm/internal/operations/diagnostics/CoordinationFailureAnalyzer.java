package dev.sm.internal.operations.diagnostics;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Failure analyzer for requests that the coordination store rejected or that timed out.
 */
@Order(Ordered.HIGHEST_PRECEDENCE + 1)
final class CoordinationFailureAnalyzer extends AbstractFailureAnalyzer<CoordinationException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, CoordinationException cause) {
		if (cause instanceof StoreAccessException) {
			return new FailureAnalysis("The coordination store rejects this instance: " + cause.getMessage(),
					"Correct the cause. Waiting does not help.", cause);
		}
		return new FailureAnalysis("The coordination store is not available: " + cause.getMessage(),
				"Check that the store is running and that the properties below 'sm.coordination' are correct, or set "
						+ "'sm.coordination.start-timeout' to a longer time.",
				cause);
	}

}
