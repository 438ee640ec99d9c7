package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.handler.InvalidShardHandlerException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Failure analyzer for shard handlers with invalid methods. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class InvalidShardHandlerFailureAnalyzer extends AbstractFailureAnalyzer<InvalidShardHandlerException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidShardHandlerException cause) {
		String what = (cause.getMethod() != null) ? "method '" + cause.getMethod() + "' of " : "";
		return new FailureAnalysis(InvalidPoolFailureAnalyzer.sentence(String.valueOf(cause.getMessage())),
				"Change " + what + "'" + cause.getHandlerType().getName() + "'.", cause);
	}

}
