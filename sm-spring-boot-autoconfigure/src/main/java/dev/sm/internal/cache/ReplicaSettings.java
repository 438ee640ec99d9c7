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

	/** The default settings. */
	public static final ReplicaSettings DEFAULT = new ReplicaSettings(Write.ALL, 0.05, true, Duration.ofMinutes(1),
			Duration.ofSeconds(10), 100_000, null);

	public ReplicaSettings {
		check(hedgeBudget >= 0 && hedgeBudget <= 1, "read.hedge-budget", "between 0 and 1", hedgeBudget);
		check(repairTtl.toMillis() >= 1, "read.repair-ttl", "1ms or more", repairTtl);
		check(!warmUp.isNegative(), "repair.warm-up", "0s or more", warmUp);
		check(maxMissed >= 1, "repair.max-missed", "1 or more", maxMissed);
	}

	/**
	 * Returns these settings with another number of acknowledgements.
	 * @param other the number of nodes that must acknowledge a write
	 */
	public ReplicaSettings write(Write other) {
		return new ReplicaSettings(other, this.hedgeBudget, this.askOthers, this.repairTtl, this.warmUp, this.maxMissed,
				this.directory);
	}

	private static void check(boolean condition, String name, String wanted, Object value) {
		if (!condition) {
			throw new IllegalArgumentException("'" + name + "' must be " + wanted + " (was " + value + ")");
		}
	}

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
