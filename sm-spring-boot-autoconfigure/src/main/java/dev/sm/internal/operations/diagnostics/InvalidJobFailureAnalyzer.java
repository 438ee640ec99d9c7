package dev.sm.internal.operations.diagnostics;

import dev.sm.internal.job.InvalidJobException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Failure analyzer for jobs that cannot work. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class InvalidJobFailureAnalyzer extends AbstractFailureAnalyzer<InvalidJobException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidJobException cause) {
		return new FailureAnalysis(InvalidPoolFailureAnalyzer.sentence(String.valueOf(cause.getMessage())),
				"Change the method or its @ShardScheduled.", cause);
	}

}
