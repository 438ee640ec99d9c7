package dev.sm.autoconfigure.properties;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.PoolSettings.OnChange;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/**
 * Configuration of the sharded cache.
 *
 * @param pools Pools by name. Without any, there is one pool on the Redis that is
 * configured for Spring Boot, or in memory.
 * @param spring Support for Spring's cache abstraction (@Cacheable).
 * @param caches Caches of Spring's cache abstraction that have a pool of their own, by
 * name.
 * @param jdbc Settings of all database nodes.
 */
public record CacheProperties(@DefaultValue Map<String, Pool> pools, @DefaultValue Spring spring,
		@DefaultValue Map<String, Cache> caches, @DefaultValue Jdbc jdbc) {

	public CacheProperties {
		PoolPropertyChecks.check(pools, jdbc);
	}

	/**
	 * Settings of database nodes.
	 *
	 * @param initializeSchema When to create missing tables: for embedded databases only,
	 * always, or never. By default the value of sm.jdbc.initialize-schema.
	 * @param connections Maximum number of connections per node for commands, from 1 to
	 * 1000.
	 * @param sweepInterval Interval between removals of expired values, 1ms or more.
	 */
	public record Jdbc(JdbcProperties.@Nullable InitializeSchema initializeSchema, @DefaultValue("8") int connections,
			@DefaultValue("1m") Duration sweepInterval) {

	}

	/**
	 * Support for Spring's cache abstraction.
	 *
	 * @param enabled Whether Spring Boot's RedisCacheManager keeps its entries in a pool.
	 * By default only if a pool is set below sm.cache.spring or sm.cache.caches.
	 * @param pool Name of the pool for caches that specify none. By default the pool
	 * named default, or the only pool.
	 */
	public record Spring(@Nullable Boolean enabled, @Nullable String pool) {

	}

	/**
	 * Cache of Spring's cache abstraction.
	 *
	 * @param pool Name of the cache's pool. The value of sm.cache.spring.pool by default.
	 */
	public record Cache(@Nullable String pool) {

	}

	/**
	 * Pool of cache nodes.
	 *
	 * @param type Whether each key is on one node (sharded) or on every node
	 * (replicated).
	 * @param continuum Consistent hashing algorithm that assigns keys to nodes, such as
	 * weighted, jump or twemproxy-ketama, or the name() of a ContinuumAlgorithm bean.
	 * @param hash Hash function, for algorithms that support several, such as fnv1a_64.
	 * @param hashTag Two characters that enclose the part of a key that is hashed, or
	 * empty for none. By default {} for weighted, jump and redis-cluster.
	 * @param keyPrefix Prefix added to every key, at most 256 characters.
	 * @param ownsAllKeys Whether the Redis nodes of a pool without a key prefix hold no
	 * other data, so that migrations and repairs may move or delete every key there.
	 * @param defaultTtl TTL of values and of entries of Spring's caches that have none of
	 * their own, 1ms or more. They do not expire by default.
	 * @param timeout Maximum time of an operation, 1ms or more.
	 * @param onChange What to do at startup if the configured weights differ from the
	 * stored ones: keep the stored ones, migrate, or fail.
	 * @param nodes Nodes by id. Their order does not matter.
	 * @param allowPrivateNodes Whether to allow memory nodes, which each instance has for
	 * itself, although instances share a coordination store or other nodes are servers.
	 * @param write Number of nodes of a replicated pool that must store a value before
	 * the write succeeds.
	 * @param read Reads of a replicated pool.
	 * @param repair Repair of nodes that missed writes.
	 * @param failoverPool Name of the failover pool, used while a node's circuit breaker
	 * is open.
	 * @param failoverTtl Maximum TTL of values in the failover pool, 1ms or more.
	 * @param values Size limit and compression of values.
	 * @param nearCache Near cache inside the instance.
	 * @param health Circuit breaker of each node.
	 * @param migration Limits of migrations.
	 * @param load Loading of missing values with getOrLoad or sync = true.
	 */
	public record Pool(@DefaultValue("sharded") PoolType type, @DefaultValue("weighted") String continuum,
			@Nullable String hash, @Nullable String hashTag, @DefaultValue("") String keyPrefix,
			@DefaultValue("false") boolean ownsAllKeys, @Nullable Duration defaultTtl,
			@DefaultValue("2s") Duration timeout, @DefaultValue("keep") OnChange onChange,
			@DefaultValue Map<String, Node> nodes, @DefaultValue("false") boolean allowPrivateNodes,
			@DefaultValue("all") Write write, @DefaultValue Read read, @DefaultValue Repair repair,
			@Nullable String failoverPool, @DefaultValue("10s") Duration failoverTtl, @DefaultValue Values values,
			@DefaultValue NearCache nearCache, @DefaultValue Health health, @DefaultValue Migration migration,
			@DefaultValue Load load) {

		/** An empty hash is none. */
		public Pool {
			hash = StringUtils.hasLength(hash) ? hash : null;
		}

	}

	/**
	 * Node of a pool.
	 *
	 * @param url URL of the node. Its scheme selects the kind of node: redis, rediss,
	 * jdbc or memory.
	 * @param weight Share of the keys relative to other nodes, from 0 (configured, but
	 * without keys) to 1000000.
	 * @param label Name of the node in the hash function. Its id by default.
	 * @param index Position of the node, 0 or more, for algorithms that number their
	 * nodes, such as jump. The algorithm weighted ignores it, but a pool that has
	 * migrated to weighted must keep it. Omit it for twemproxy's modula.
	 * @param username User name. Taken from the URL by default.
	 * @param password Password. Taken from the URL by default.
	 * @param ssl TLS settings.
	 * @param zone Zone of the node. Instances in the same sm.participant.zone prefer it
	 * for reads from a replicated pool.
	 * @param readFrom Comma-separated URLs of read replicas. Reads from them may return
	 * outdated values.
	 */
	public record Node(@Nullable String url, @DefaultValue("100") int weight, @Nullable String label,
			@Nullable Integer index, @Nullable String username, @Nullable String password,
			@DefaultValue CoordinationProperties.Ssl ssl, @Nullable String zone, @DefaultValue List<String> readFrom) {

		/** An empty label is none. */
		public Node {
			label = StringUtils.hasLength(label) ? label : null;
		}

		@Override
		public String toString() {
			return "Node[weight=" + this.weight + "]";
		}

	}

	/**
	 * Reads of a replicated pool.
	 *
	 * @param hedgeBudget Maximum share of reads that are also sent to a second node
	 * because the first is slow, in percent.
	 * @param askOthers Whether to query the other nodes if a node does not have the
	 * value.
	 */
	public record Read(@DefaultValue("5%") String hedgeBudget, @DefaultValue("true") boolean askOthers) {

	}

	/**
	 * Repair of nodes that missed writes.
	 *
	 * @param ttl Maximum TTL of a value that was copied to a node that did not have it,
	 * 1ms or more.
	 * @param warmUp Maximum time that a recovered node is filled before it serves reads.
	 * 0s disables this.
	 * @param maxMissed Maximum number of missed writes to remember per node, 1 or more. A
	 * replica, or a node with a failover pool, that missed more is cleared. It also
	 * limits the failed evictions of Spring's caches that are repeated.
	 * @param directory Directory that keeps missed writes across restarts. They are kept
	 * in memory only by default.
	 */
	public record Repair(@DefaultValue("1m") Duration ttl, @DefaultValue("10s") Duration warmUp,
			@DefaultValue("100000") int maxMissed, @Nullable Path directory) {

	}

	/**
	 * Size limit and compression of values.
	 *
	 * @param maxSize Maximum size of a stored value, 1B or more. Larger values are
	 * rejected. The default is 64MB.
	 * @param compressAbove Size above which values are compressed, 0B or more. Values are
	 * not compressed by default.
	 */
	public record Values(@Nullable DataSize maxSize, @Nullable DataSize compressAbove) {

	}

	/**
	 * Near cache inside the instance.
	 *
	 * @param enabled Whether to cache values inside this instance.
	 * @param maxEntries Maximum number of cached values, 1 or more.
	 * @param maxStaleness Maximum staleness of cached values, 10ms or more. Normally a
	 * change invalidates the value immediately.
	 */
	public record NearCache(@DefaultValue("false") boolean enabled, @DefaultValue("10000") int maxEntries,
			@DefaultValue("1s") Duration maxStaleness) {

	}

	/**
	 * Circuit breaker of a node.
	 *
	 * @param failures Number of consecutive timeouts or connection failures that open the
	 * node's circuit breaker, 1 or more.
	 * @param probeInterval Delay before the first probe of a node whose circuit breaker
	 * is open, 1ms or more. It doubles with each probe.
	 * @param maxProbeInterval Maximum delay between two probes, probe-interval or more.
	 * @param maxInFlight Maximum number of operations in flight per node, 1 or more.
	 * Further operations fail immediately. It limits the memory for a node that does not
	 * respond.
	 */
	public record Health(@DefaultValue("5") int failures, @DefaultValue("200ms") Duration probeInterval,
			@DefaultValue("5s") Duration maxProbeInterval, @DefaultValue("250000") int maxInFlight) {

	}

	/**
	 * Limits of migrations.
	 *
	 * @param rate Maximum number of keys that a migration moves per second, 1 or more.
	 * Unlimited by default.
	 * @param fence How to reject late commands of instances that missed a migration:
	 * close their connections, or check every command with a script.
	 */
	public record Migration(@Nullable Integer rate, @DefaultValue("connection") MigrationFence fence) {

	}

	/**
	 * Loading of missing values with getOrLoad or sync = true.
	 *
	 * @param deadline Maximum time that a caller waits for the load of another before it
	 * loads for itself, 1ms or more. It does not limit how long a load may take.
	 * @param negativeTtl Time to remember that a loader of getOrLoad returned no value,
	 * 1ms or more. Disabled by default.
	 */
	public record Load(@DefaultValue("10s") Duration deadline, @Nullable Duration negativeTtl) {

	}

	/** Type of a pool. */
	public enum PoolType {

		/** Each key is stored on one node. */
		SHARDED,

		/** Each key is stored on every node. */
		REPLICATED

	}

	/** Action at startup if the stored weights differ from the configured ones. */
	public enum OnChange {

		/** Use the stored weights and warn. */
		KEEP,

		/** Migrate to the configured weights. */
		MIGRATE,

		/** Fail startup. */
		FAIL

	}

	/** Nodes of a replicated pool that must acknowledge a write. */
	public enum Write {

		/** All nodes. */
		ALL,

		/** More than half of the nodes. */
		MAJORITY,

		/** One node; the others receive the write at the same time. */
		ASYNC

	}

	/** Protection against late commands of an earlier phase of a migration. */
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
