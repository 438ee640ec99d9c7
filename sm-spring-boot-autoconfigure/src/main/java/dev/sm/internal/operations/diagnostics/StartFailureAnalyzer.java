package dev.sm.internal.operations.diagnostics;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.start.StartFailureException;
import dev.sm.storage.InvalidNodeException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Failure analyzer for the configuration errors that sm itself detects. If none is among
 * the causes, it explains a request that the coordination store rejected or that timed
 * out.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<CoordinationException> {

	@Override
	public @Nullable FailureAnalysis analyze(Throwable failure) {
		for (Throwable cause : Causes.of(failure)) {
			if (cause instanceof StartFailureException start) {
				return new FailureAnalysis(start.getMessage(), start.getAction(), start);
			}
			// these two have types of their own, because a running pool throws them too
			if (cause instanceof InvalidPoolException pool) {
				return new FailureAnalysis(StartFailureException.sentence(pool), pool.getAction(), pool);
			}
			if (cause instanceof InvalidNodeException node) {
				String action = "Correct 'sm.cache.pools.*.nodes." + node.getNode()
						+ ".url', or its user, password and SSL bundle. "
						+ "A URL looks like 'redis://host:6379', 'rediss://host:6379', "
						+ "'jdbc:mariadb://host/database', 'memory:NAME' or 'memory:'.";
				return new FailureAnalysis(StartFailureException.sentence(node), action, node);
			}
		}
		return super.analyze(failure);
	}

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
