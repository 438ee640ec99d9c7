package dev.sm.internal.ownership.runtime;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;

/**
 * A request of a caller that waits for the store. It has a timeout, and reports failures
 * as a {@link ShardManagerException} that says what was attempted.
 */
final class StoreOperation {

	private final CoordinationStore store;

	private final Duration timeout;

	/** Completes the sentence "could not ...". */
	private final String description;

	StoreOperation(CoordinationStore store, Duration timeout, String description) {
		this.store = store;
		this.timeout = timeout;
		this.description = description;
	}

	CoordinationStore store() {
		return this.store;
	}

	/** Returns a view of the store whose calls share one timeout, which starts now. */
	BlockingStore begin() {
		return BlockingStore.of(this.store, this.timeout, (reason, cause) -> new ShardManagerException(Kind.UNAVAILABLE,
				"could not " + this.description + ". It may have happened anyway: " + reason, cause));
	}

	ShardManagerException keptChanging() {
		return new ShardManagerException(Kind.CONFLICT,
				"could not " + this.description + ": the data kept changing. Try again");
	}

}
