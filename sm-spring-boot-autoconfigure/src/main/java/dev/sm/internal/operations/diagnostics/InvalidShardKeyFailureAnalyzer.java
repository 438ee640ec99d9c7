package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.routing.InvalidShardKeyException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

@Order(Ordered.HIGHEST_PRECEDENCE)
final class InvalidShardKeyFailureAnalyzer extends AbstractFailureAnalyzer<InvalidShardKeyException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidShardKeyException cause) {
		return new FailureAnalysis(cause.getMessage(), "Change the method or its @ShardKey.", cause);
	}

}
