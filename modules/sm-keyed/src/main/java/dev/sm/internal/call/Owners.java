package dev.sm.internal.call;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.internal.peer.Peer;
import org.jspecify.annotations.Nullable;

/** Directory of the instances that own shards, as last known. Thread-safe. */
public interface Owners {

	/**
	 * Returns the owner of a shard, without blocking.
	 * @return the same object for the same owner, or {@code null} if there is none now
	 */
	@Nullable Peer ownerOf(String service, String shardId);

	/**
	 * Checks that a shard without an owner can be expected to get one, so that a call
	 * does not wait for its whole timeout in vain. May block.
	 * @throws UnknownShardException if the service has no such shard
	 * @throws OwnerUnavailableException if no instance is left to take it
	 */
	void checkOwnerExpected(String service, String shardId);

	/**
	 * Checks that a call which its owner has turned away is worth repeating. Calls for
	 * offline devices would otherwise wait for their timeout, and hold the permits that
	 * the owner's other shards need. May block.
	 * @throws UnknownShardException if the shard was deleted
	 * @throws OwnerUnavailableException if the shard is failing
	 */
	default void checkWorthRetrying(String service, String shardId) {
	}

	/** Stops taking calls, and closes the connections to other instances. */
	default void close() {
	}

}
