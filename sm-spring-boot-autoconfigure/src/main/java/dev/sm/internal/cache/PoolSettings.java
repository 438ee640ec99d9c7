package dev.sm.internal.cache;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Settings of a pool. Immutable; {@link #toString()} contains no secrets. Create them
 * with {@link #named(String)}.
 *
 * @param algorithm the name of the continuum algorithm, which places keys
 * @param hash the hash function, for algorithms that accept one, or {@code null} for
 * their default
 * @param hashTag two characters that enclose the part of a key that is hashed, empty for
 * none, or {@code null} for the algorithm's default: <code>{}</code>, as in Redis
 * Cluster, for {@code weighted}, {@code jump} and {@code redis-cluster}, otherwise none
 * @param keyPrefix the prefix of every stored key; may be empty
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
		String keyPrefix, @Nullable Duration defaultTtl, Duration timeout, LoadSettings load, OnChange onChange,
		@Nullable Integer migrationRate, MigrationFence migrationFence, HealthSettings health, ReplicaSettings replicas,
		@Nullable NearSettings near, @Nullable FailoverSettings failover, ValueSettings values,
		List<NodeSettings> nodes) {

	/** The algorithms that use hash tags by default; all others hash whole keys. */
	private static final Set<String> TAGGED = Set.of("weighted", "jump", "redis-cluster");

	public PoolSettings {
		nodes = List.copyOf(nodes);
		checkName(name, name, "pool name");
		check(!algorithm.isBlank(), name, "'continuum' must name an algorithm (was empty)");
		String tag = (hashTag != null) ? hashTag : standardTag(algorithm);
		check(tag.isEmpty() || (tag.length() == 2 && tag.chars().allMatch((ch) -> ch > ' ' && ch < 0x7f)), name,
				"'hash-tag' must be two printable ASCII characters, such as '{}', or empty for none (was '" + hashTag
						+ "')");
		check(keyPrefix.chars().noneMatch((ch) -> tag.indexOf(ch) >= 0), name,
				"'key-prefix' must have none of the characters '" + tag
						+ "' of the hash tag, which would hide the keys' own tags (was '" + keyPrefix + "')");
		check(keyPrefix.length() <= 256, name,
				"'key-prefix' must have at most 256 characters (had " + keyPrefix.length() + ")");
		check(defaultTtl == null || defaultTtl.toMillis() > 0, name,
				"'default-ttl' must be 1ms or more (was " + defaultTtl + ")");
		check(timeout.toMillis() > 0, name, "'timeout' must be 1ms or more (was " + timeout + ")");
		checkLoad(name, load);
		check(migrationRate == null || migrationRate > 0, name,
				"'migration.rate' must be 1 or more (was " + migrationRate + ")");
		checkNear(name, near, migrationFence);
		checkCopies(name, type, near, nodes);
		checkFailover(name, type, failover, migrationFence);
		checkNodes(name, nodes);
		hashTag = tag;
	}

	/** Starts to build the settings of a pool. */
	public static Builder named(String name) {
		return new Builder(name);
	}

	/** Returns these settings with other nodes. */
	public PoolSettings withNodes(List<NodeSettings> others) {
		return new PoolSettings(this.name, this.type, this.algorithm, this.hash, this.hashTag, this.keyPrefix,
				this.defaultTtl, this.timeout, this.load, this.onChange, this.migrationRate, this.migrationFence,
				this.health, this.replicas, this.near, this.failover, this.values, others);
	}

	/**
	 * Returns these settings with another continuum.
	 * @param itsHash its hash function, or {@code null} for the algorithm's default
	 * @param itsTag its hash tag, or {@code null} for the configured one, if any, and
	 * otherwise the algorithm's default
	 */
	public PoolSettings withContinuum(String other, @Nullable String itsHash, @Nullable String itsTag) {
		String tag = (itsTag != null || Objects.equals(this.hashTag, standardTag(this.algorithm))) ? itsTag
				: this.hashTag;
		return new PoolSettings(this.name, this.type, other, itsHash, tag, this.keyPrefix, this.defaultTtl,
				this.timeout, this.load, this.onChange, this.migrationRate, this.migrationFence, this.health,
				this.replicas, this.near, this.failover, this.values, this.nodes);
	}

	private static String standardTag(String algorithm) {
		return TAGGED.contains(algorithm) ? "{}" : "";
	}

	private static void checkLoad(String pool, LoadSettings load) {
		Duration negative = load.negativeTtl();
		double eagerness = load.earlyRefresh();
		check(load.deadline().toMillis() > 0, pool,
				"'load.deadline' must be 1ms or more (was " + load.deadline() + ")");
		check(!load.staleTtl().isNegative(), pool,
				"'load.stale-ttl' must not be negative (was " + load.staleTtl() + ")");
		check(eagerness >= 0 && eagerness <= LoadSettings.MAX_EARLY_REFRESH, pool,
				"'load.early-refresh' must be between 0 and 100 (was " + eagerness + ")");
		check(negative == null || negative.toMillis() > 0, pool,
				"'load.negative-ttl' must be 1ms or more (was " + negative + ")");
	}

	private static void checkNear(String pool, @Nullable NearSettings near, MigrationFence fence) {
		check(near == null || near.maxEntries() > 0, pool, "'near-cache.max-entries' must be 1 or more");
		check(near == null || near.maxStaleness().compareTo(NearSettings.MIN_STALENESS) >= 0, pool,
				"'near-cache.max-staleness' must be " + NearSettings.MIN_STALENESS.toMillis() + "ms or more");
		check(near == null || fence == MigrationFence.CONNECTION, pool,
				"'near-cache.enabled' needs 'migration.fence' to be 'connection' (was '"
						+ fence.name().toLowerCase(Locale.ROOT) + "'): near caches do not support scripts");
	}

	private static void checkCopies(String pool, Type type, @Nullable NearSettings near, List<NodeSettings> nodes) {
		for (NodeSettings node : nodes) {
			String key = "'read-from' of node '" + node.id() + "' ";
			for (String url : node.readFrom()) {
				check(!NodeUrls.scheme(url).isEmpty(), pool, key + "must have URLs that start with a scheme");
			}
			check(node.readFrom().isEmpty() || type == Type.SHARDED, pool, key + "needs 'type' to be 'sharded'");
			check(node.readFrom().isEmpty() || near == null, pool,
					key + "does not work with 'near-cache.enabled': replicas invalidate values too late");
		}
	}

	private static void checkFailover(String pool, Type type, @Nullable FailoverSettings failover,
			MigrationFence fence) {
		check(failover == null || type == Type.SHARDED, pool, "'failover-pool' needs 'type' to be 'sharded'");
		check(failover == null || !failover.pool().equals(pool), pool,
				"'failover-pool' must name another pool than itself");
		check(failover == null || fence == MigrationFence.CONNECTION, pool,
				"'failover-pool' needs 'migration.fence' to be 'connection' (was '"
						+ fence.name().toLowerCase(Locale.ROOT) + "'): failover pools do not support scripts");
	}

	private static void checkNodes(String pool, List<NodeSettings> nodes) {
		check(!nodes.isEmpty(), pool, "must have at least one node");
		Set<String> ids = new HashSet<>();
		Set<String> names = new HashSet<>();
		boolean holds = false;
		for (NodeSettings node : nodes) {
			checkName(pool, node.id(), "node id");
			check(ids.add(node.id()), pool, "node '" + node.id() + "' is configured twice");
			check(names.add(node.continuumName()), pool, "two nodes have the label '" + node.continuumName() + "'");
			check(node.weight() >= 0 && node.weight() <= NodeSettings.MAX_WEIGHT, pool, "'weight' of node '" + node.id()
					+ "' must be between 0 and " + NodeSettings.MAX_WEIGHT + " (was " + node.weight() + ")");
			check(node.index() == null || node.index() >= 0, pool,
					"'index' of node '" + node.id() + "' must not be negative (was " + node.index() + ")");
			check(!node.scheme().isEmpty(), pool, "'url' of node '" + node.id() + "' must start with a scheme");
			holds |= node.weight() > 0;
		}
		check(holds, pool, "at least one node must have a weight above 0");
	}

	private static void checkName(String pool, String name, String what) {
		boolean good = !name.isBlank() && name.length() <= 200 && !".".equals(name) && !"..".equals(name)
				&& name.chars().noneMatch((ch) -> ch == '/' || ch == '=' || ch == ',' || ch < 0x20 || ch == 0x7f);
		check(good, pool, what + " '" + name
				+ "' must have 1 to 200 characters, none of them '/', '=', ',' or a control character");
	}

	private static void check(boolean condition, String pool, String message) {
		if (!condition) {
			throw new InvalidPoolException(pool, message);
		}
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

	/** Builder of a pool's settings. Not thread-safe. */
	public static final class Builder {

		private final String name;

		private Type type = Type.SHARDED;

		private String algorithm = "weighted";

		private @Nullable String hash;

		private @Nullable String hashTag;

		private String keyPrefix = "";

		private @Nullable Duration defaultTtl;

		private Duration timeout = Duration.ofSeconds(2);

		private LoadSettings load = LoadSettings.DEFAULT;

		private OnChange onChange = OnChange.KEEP;

		private @Nullable Integer migrationRate;

		private MigrationFence migrationFence = MigrationFence.CONNECTION;

		private HealthSettings health = HealthSettings.DEFAULT;

		private ReplicaSettings replicas = ReplicaSettings.DEFAULT;

		private @Nullable NearSettings near;

		private @Nullable FailoverSettings failover;

		private ValueSettings values = ValueSettings.DEFAULT;

		private final List<NodeSettings> nodes = new ArrayList<>();

		private Builder(String name) {
			this.name = name;
		}

		public Builder type(Type type) {
			this.type = type;
			return this;
		}

		public Builder algorithm(String algorithm) {
			this.algorithm = algorithm;
			return this;
		}

		public Builder hash(@Nullable String hash) {
			this.hash = hash;
			return this;
		}

		public Builder hashTag(@Nullable String hashTag) {
			this.hashTag = hashTag;
			return this;
		}

		public Builder keyPrefix(String keyPrefix) {
			this.keyPrefix = keyPrefix;
			return this;
		}

		public Builder defaultTtl(@Nullable Duration defaultTtl) {
			this.defaultTtl = defaultTtl;
			return this;
		}

		public Builder timeout(Duration timeout) {
			this.timeout = timeout;
			return this;
		}

		public Builder loadDeadline(Duration loadDeadline) {
			return load(LoadSettings.within(loadDeadline));
		}

		public Builder load(LoadSettings load) {
			this.load = load;
			return this;
		}

		public Builder onChange(OnChange onChange) {
			this.onChange = onChange;
			return this;
		}

		public Builder migrationRate(@Nullable Integer migrationRate) {
			this.migrationRate = migrationRate;
			return this;
		}

		public Builder migrationFence(MigrationFence migrationFence) {
			this.migrationFence = migrationFence;
			return this;
		}

		public Builder health(HealthSettings health) {
			this.health = health;
			return this;
		}

		public Builder replicas(ReplicaSettings replicas) {
			this.replicas = replicas;
			return this;
		}

		public Builder near(@Nullable NearSettings near) {
			this.near = near;
			return this;
		}

		public Builder failover(@Nullable FailoverSettings failover) {
			this.failover = failover;
			return this;
		}

		public Builder values(ValueSettings values) {
			this.values = values;
			return this;
		}

		public Builder node(NodeSettings node) {
			this.nodes.add(node);
			return this;
		}

		/**
		 * Builds the settings.
		 * @throws InvalidPoolException if they are invalid
		 */
		public PoolSettings build() {
			return new PoolSettings(this.name, this.type, this.algorithm, this.hash, this.hashTag, this.keyPrefix,
					this.defaultTtl, this.timeout, this.load, this.onChange, this.migrationRate, this.migrationFence,
					this.health, this.replicas, this.near, this.failover, this.values, this.nodes);
		}

	}

}
