package dev.sm.internal.handler;

import java.time.Duration;

import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateRepository;

import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Handlers of a single instance without a state store.
 */
final class TestHandlers {

	private TestHandlers() {
	}

	/** Finds handlers that have no snapshots. */
	static ShardHandlers of(ListableBeanFactory beanFactory, String defaultService) {
		return ShardHandlers.of(beanFactory, defaultService, () -> {
			throw new IllegalStateException("there is no scheduler");
		}, states());
	}

	/** Transfers only text and bytes. */
	static ShardStates states() {
		return new ShardStates(() -> {
			throw new IllegalStateException("there are no other instances");
		}, new StateRepository(() -> null, Duration.ZERO));
	}

}
