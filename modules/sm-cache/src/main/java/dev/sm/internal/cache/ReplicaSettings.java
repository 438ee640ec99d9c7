package dev.sm.internal.cache;

import java.nio.file.Path;
import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Settings for writes and reads of a replicated pool. Immutable.
 *
 * @param write the number of nodes that must acknowledge a write
 * @param hedgeBudget the maximum share of reads that may be sent to a second node because
 * the first is slow: 0 to 1
 * @param askOthers whether to ask other nodes when a node lacks a key
 * @param repairTtl the TTL of a value that is copied to a node that lacked it, 1ms or
 * more
 * @param warmUp the maximum time for which a recovered node is filled before it serves
 * reads
 * @param maxMissed the maximum number of missed writes to remember per node, 1 or more
 * @param directory the directory that stores their keys, or {@code null} to keep them in
 * memory only
 */
public record ReplicaSettings(Write write, double hedgeBudget, boolean askOthers, Duration repairTtl, Duration warmUp,
		int maxMissed, @Nullable Path directory) {

	/** Number of nodes that must acknowledge a write to a replicated pool. */
	public enum Write {

		/** All nodes. */
		ALL,

		/** More than half of the nodes. */
		MAJORITY,

		/** One node; the others receive the write at the same time. */
		ASYNC;

		/** Returns how many nodes must acknowledge a write. */
		public int needed(int nodes) {
			return switch (this) {
				case ALL -> nodes;
				case MAJORITY -> nodes / 2 + 1;
				case ASYNC -> 1;
			};
		}

		/**
		 * Returns how many nodes must lack a key before it counts as absent: enough to
		 * overlap with every set of nodes that acknowledged a write.
		 */
		public int missesNeeded(int nodes) {
			return (this == MAJORITY) ? nodes - needed(nodes) + 1 : 1;
		}

	}

}
