package dev.sm.internal.cache;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a pool. Immutable; {@link #toString()} contains no secrets. Defaults
 * and validation belong to the configuration properties from which they are mapped.
 *
 * @param algorithm the name of the continuum algorithm, which places keys
 * @param hash the hash function, for algorithms that accept one, or {@code null} for
 * their default
 * @param hashTag two characters that enclose the part of a key that is hashed, empty for
 * none, or {@code null} for the algorithm's default: <code>{}</code>, as in Redis
 * Cluster, for {@code weighted}, {@code jump} and {@code redis-cluster}, otherwise none
 * @param keyPrefix the prefix of every stored key; may be empty
 * @param ownsAllKeys whether the nodes are declared to hold no keys of others
 * @param defaultTtl the TTL of values that are written without one, or {@code null} if
 * they do not expire
 * @param load the settings for loading missing values
 * @param onChange what to do if the stored weights differ from the configured ones
 * @param migrationRate the maximum number of keys that a migration moves per second, or
 * {@code null} for no limit
 * @param migrationFence the protection against late commands of an earlier migration
 * phase
 * @param health the settings of the circuit breakers
 * @param replicas the settings for writes and reads of a replicated pool
 * @param near the settings of the near cache, or {@code null} for none
 * @param failover the settings of the failover pool, or {@code null} for none
 * @param values the settings for the size and compression of values
 */
public record PoolSettings(String name, Type type, String algorithm, @Nullable String hash, @Nullable String hashTag,
		String keyPrefix, boolean ownsAllKeys, @Nullable Duration defaultTtl, Duration timeout, LoadSettings load,
		OnChange onChange, @Nullable Integer migrationRate, MigrationFence migrationFence, HealthSettings health,
		ReplicaSettings replicas, @Nullable NearSettings near, @Nullable FailoverSettings failover,
		ValueSettings values, List<NodeSettings> nodes) {

	/** The algorithms that use hash tags by default; all others hash whole keys. */
	private static final Set<String> ALGORITHMS_WITH_HASH_TAG = Set.of("weighted", "jump", "redis-cluster");

	public PoolSettings {
		nodes = List.copyOf(nodes);
		hashTag = (hashTag != null) ? hashTag : defaultHashTag(algorithm);
	}

	/**
	 * Whether every key that a scan finds belongs to the pool, so that sm may move or
	 * delete it. Memory and JDBC nodes need no key prefix for that, because only sm
	 * writes to them.
	 */
	public boolean scansOnlyOwnKeys() {
		return this.ownsAllKeys || !this.keyPrefix.isEmpty()
				|| this.nodes.stream().allMatch((node) -> node.isPrivate() || "jdbc".equals(node.scheme()));
	}

	public PoolSettings withNodes(List<NodeSettings> others) {
		return new PoolSettings(this.name, this.type, this.algorithm, this.hash, this.hashTag, this.keyPrefix,
				this.ownsAllKeys, this.defaultTtl, this.timeout, this.load, this.onChange, this.migrationRate,
				this.migrationFence, this.health, this.replicas, this.near, this.failover, this.values, others);
	}

	/**
	 * Returns these settings with another continuum.
	 * @param newHash its hash function, or {@code null} for the algorithm's default
	 * @param newTag its hash tag, or {@code null} for the configured one, if any, and
	 * otherwise the algorithm's default
	 */
	public PoolSettings withContinuum(String newAlgorithm, @Nullable String newHash, @Nullable String newTag) {
		String tag = (newTag != null || Objects.equals(this.hashTag, defaultHashTag(this.algorithm))) ? newTag
				: this.hashTag;
		return new PoolSettings(this.name, this.type, newAlgorithm, newHash, tag, this.keyPrefix, this.ownsAllKeys,
				this.defaultTtl, this.timeout, this.load, this.onChange, this.migrationRate, this.migrationFence,
				this.health, this.replicas, this.near, this.failover, this.values, this.nodes);
	}

	private static String defaultHashTag(String algorithm) {
		return ALGORITHMS_WITH_HASH_TAG.contains(algorithm) ? "{}" : "";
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
