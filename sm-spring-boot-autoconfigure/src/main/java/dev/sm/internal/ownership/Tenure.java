package dev.sm.internal.ownership;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * What the state machine knows about the ownership of a {@link Shard} that it passes to a
 * {@link ShardCallback}. Thread-safe.
 */
public interface Tenure {

	/**
	 * Returns a stage that completes when an add has counted. One that returns after its
	 * timeout does not count. Dependent actions must not block.
	 */
	CompletionStage<?> acceptance();

	/**
	 * Notes that a fence has a higher epoch. If the shard is still held, it is given up,
	 * and assigned again.
	 */
	default void fencedOff() {
	}

	/** Runs an action, which must not block, at the first {@link #fencedOff()}. */
	default void whenFencedOff(Runnable action) {
	}

	/**
	 * Whether {@link Shard#requireHeld()} has thrown on a thread that runs for no shard,
	 * and so may work for any run of this one.
	 */
	default boolean hasRefusedOtherThread() {
		return false;
	}

	/** The name of its service in fences, with {@code sm.coordination.fence-suffix}. */
	default @Nullable String fencedService() {
		return null;
	}

	/** The session that the ownership ends with, or an empty string if it has none. */
	default String sessionId() {
		return "";
	}

	/** The {@link #fencedService()} of any shard. */
	static String fencedService(Shard shard) {
		String name = (shard instanceof Tenure tenure) ? tenure.fencedService() : null;
		return (name != null) ? name : shard.service();
	}

	/** The {@link #acceptance()} of any shard. */
	static CompletionStage<?> accepted(Shard shard) {
		return (shard instanceof Tenure tenure) ? tenure.acceptance() : CompletableFuture.completedFuture(null);
	}

	static boolean isAccepted(Shard shard) {
		return accepted(shard).toCompletableFuture().isDone();
	}

}
