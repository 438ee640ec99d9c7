package dev.sm.internal.cache;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a pool. Immutable; {@link #toString()} contains no secrets. Defaults
 * and validation belong to the configuration properties from which they are mapped.
 *
 * @param placement the settings for the nodes and the names of keys
 * @param defaultTtl the TTL of values that are written without one, or {@code null} if
 * they do not expire
 * @param load the settings for loading missing values
 * @param migration the settings for migrations
 * @param health the settings of the circuit breakers
 * @param replicas the settings for writes and reads of a replicated pool
 * @param near the settings of the near cache, or {@code null} for none
 * @param failover the settings of the failover pool, or {@code null} for none
 * @param values the settings for the size and compression of values
 */
public record PoolSettings(String name, Type type, PlacementSettings placement, @Nullable Duration defaultTtl,
		Duration timeout, LoadSettings load, MigrationSettings migration, HealthSettings health,
		ReplicaSettings replicas, @Nullable NearSettings near, @Nullable FailoverSettings failover,
		ValueSettings values, List<NodeSettings> nodes) {

	public PoolSettings {
		nodes = List.copyOf(nodes);
	}

	/**
	 * Whether every key that a scan finds belongs to the pool, so that sm may move or
	 * delete it. Memory and JDBC nodes need no key prefix for that, because only sm
	 * writes to them.
	 */
	public boolean scansOnlyOwnKeys() {
		return this.placement.ownsAllKeys() || !this.placement.keyPrefix().isEmpty()
				|| this.nodes.stream().allMatch((node) -> node.isPrivate() || "jdbc".equals(node.scheme()));
	}

	public PoolSettings withNodes(List<NodeSettings> others) {
		return with(this.placement, others);
	}

	/**
	 * Returns these settings with another continuum.
	 * @param newHash its hash function, or {@code null} for the algorithm's default
	 * @param newTag its hash tag, or {@code null} for the configured one, if any, and
	 * otherwise the algorithm's default
	 */
	public PoolSettings withContinuum(String newAlgorithm, @Nullable String newHash, @Nullable String newTag) {
		return with(this.placement.withContinuum(newAlgorithm, newHash, newTag), this.nodes);
	}

	private PoolSettings with(PlacementSettings newPlacement, List<NodeSettings> newNodes) {
		return new PoolSettings(this.name, this.type, newPlacement, this.defaultTtl, this.timeout, this.load,
				this.migration, this.health, this.replicas, this.near, this.failover, this.values, newNodes);
	}

	/** Type of a pool: sharded or replicated. */
	public enum Type {

		/** Each key is stored on one node. */
		SHARDED,

		/** Each key is stored on every node. */
		REPLICATED

	}

	/** Action to take if the stored weights differ from the configured ones. */
	public enum OnChange {

		/** Use the stored weights and warn. */
		KEEP,

		/** Migrate to the configured weights. */
		MIGRATE,

		/** Fail startup. */
		FAIL

	}

	/**
	 * Protection against commands of an earlier migration phase that a node receives
	 * late.
	 */
	public enum MigrationFence {

		/**
		 * The server closes the connections of instances that have not confirmed the new
		 * phase.
		 */
		CONNECTION,

		/** Every command is a script that compares the id of the migration. */
		SCRIPT

	}

}
