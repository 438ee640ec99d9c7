package dev.sm.internal.ownership.runtime;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;

/**
 * Operation that blocks on the store and fails with a {@link ShardManagerException}.
 *
 * @param description completes the sentence "could not ..."
 */
record StoreOperation(CoordinationStore store, Duration timeout, String description) {

	/** Starts the timeout. */
	BlockingStore begin() {
		return BlockingStore.of(this.store, this.timeout, (reason, cause) -> new ShardManagerException(Kind.UNAVAILABLE,
				"could not " + this.description + ". It may have happened anyway: " + reason, cause));
	}

	ShardManagerException keptChanging() {
		return new ShardManagerException(Kind.CONFLICT,
				"could not " + this.description + ": the data kept changing. Try again");
	}

}
