package dev.sm.internal.cache;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import dev.sm.cache.NearCacheStatistics;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import org.jspecify.annotations.Nullable;

/**
 * Keeps values of one pool's nodes in the memory of this instance. It is an interface
 * because its implementation needs Caffeine, which is optional. Thread-safe.
 */
public interface NearCache {

	/**
	 * Wraps a node so that some of its reads are served from memory.
	 * @param node the node, which must not have been used yet
	 * @param replica whether the node is one of a replicated pool. Its responses may be
	 * copied to other nodes, so it serves cached values only in
	 * {@link NearStorage#getIfPresent}
	 * @return the node to use instead; closing it closes the given one
	 */
	NearStorage of(TrackingStorage node, boolean replica);

	NearCacheStatistics counts();

	/** Factory of near caches, called for each pool that has one. */
	@FunctionalInterface
	interface Factory {

		/**
		 * Creates the near cache of one pool.
		 * @param clock returns nanoseconds from an arbitrary origin
		 */
		NearCache create(NearSettings settings, LongSupplier clock);

	}

	/** Node with a near cache. */
	interface NearStorage extends NodeStorage {

		/**
		 * Executes a command on the node itself. A write still invalidates the near
		 * cache.
		 */
		<R> CompletionStage<R> executeDirectly(NodeCommand<R> command);

		/**
		 * Returns cached values without a request to the node.
		 * @return the value of each key, or {@code null} if it is not cached
		 */
		List<byte @Nullable []> getIfPresent(List<byte[]> keys);

	}

}
