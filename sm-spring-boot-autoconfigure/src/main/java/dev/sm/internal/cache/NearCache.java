package dev.sm.internal.cache;

import java.util.List;
import java.util.function.LongSupplier;

import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import org.jspecify.annotations.Nullable;

/**
 * Near cache for the nodes of one pool. Implementations are thread-safe.
 */
public interface NearCache {

	/**
	 * Wraps a node so that some of its reads are answered from memory.
	 * @param node the node, which must not have been used yet
	 * @return the node to use instead; closing it closes the given one
	 */
	NearStorage of(TrackingStorage node);

	/** Returns the statistics since the start. */
	Counts counts();

	/** Factory of near caches, called for each pool that has one. */
	@FunctionalInterface
	interface Factory {

		/**
		 * Creates a near cache.
		 * @param clock returns nanoseconds from an arbitrary origin
		 * @return the near cache of one pool
		 */
		NearCache create(NearSettings settings, LongSupplier clock);

	}

	/** Node with a near cache. */
	interface NearStorage extends NodeStorage {

		/**
		 * Returns a view of this node that reads only from the node itself. Its writes
		 * still invalidate the near cache.
		 */
		NodeStorage direct();

		/**
		 * Returns a view of this node that reads from the node itself and caches the
		 * response, so that {@link #kept} finds it.
		 */
		NodeStorage through();

		/**
		 * Returns cached values without a request to the node.
		 * @return the value of each key, or {@code null} if it is not cached
		 */
		List<byte @Nullable []> kept(List<byte[]> keys);

		/** Invalidates a key, also if it is being read. */
		void forget(byte[] key);

	}

	/**
	 * Statistics of a near cache.
	 *
	 * @param hits the number of reads that were answered from memory
	 * @param misses the number of reads that went to the node
	 * @param invalidations the number of keys that nodes have invalidated
	 * @param losses how often all values of a node were dropped, because an invalidation
	 * may have been missed
	 */
	record Counts(long hits, long misses, long invalidations, long losses) {

	}

}
