package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.handler.DuplicateShardHandlerException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Failure analyzer for services with more than one shard handler. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class DuplicateShardHandlerFailureAnalyzer extends AbstractFailureAnalyzer<DuplicateShardHandlerException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, DuplicateShardHandlerException cause) {
		return new FailureAnalysis(
				"The service '" + cause.getService() + "' has more than one shard handler: "
						+ String.join(", ", cause.getHandlers()) + ".",
				"Keep one of these beans, or name another service in the @ShardHandler of the others.", cause);
	}

}
