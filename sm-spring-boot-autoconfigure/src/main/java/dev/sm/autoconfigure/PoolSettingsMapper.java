package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

import javax.net.ssl.SSLContext;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.internal.cache.FailoverSettings;
import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.LoadSettings;
import dev.sm.internal.cache.MigrationSettings;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PlacementSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.cache.bootstrap.ContinuumFactory;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/**
 * Mapper from properties to the settings of pools.
 */
final class PoolSettingsMapper {

	static final String PREFIX = "sm.cache.pools.";

	private static final Logger logger = LoggerFactory.getLogger(PoolSettingsMapper.class);

	private final ObjectProvider<SslBundles> sslBundles;

	private final NodeConnectionDetailsResolver connectionDetails;

	/**
	 * Whether instances share a coordination store, so that they should share nodes too.
	 */
	private final boolean sharedCoordination;

	PoolSettingsMapper(ObjectProvider<SslBundles> sslBundles, NodeConnectionDetailsResolver connectionDetails,
			boolean sharedCoordination) {
		this.sslBundles = sslBundles;
		this.connectionDetails = connectionDetails;
		this.sharedCoordination = sharedCoordination;
	}

	/** Empty if no pool is configured and no node has connection details. */
	List<PoolSettings> map() {
		List<PoolSettings> settings = new ArrayList<>();
		this.connectionDetails.pools().forEach((name, pool) -> settings.add(map(name, pool)));
		return settings;
	}

	private PoolSettings map(String name, CacheProperties.Pool pool) {
		Map<String, NodeConnectionDetails> details = this.connectionDetails.of(name, pool);
		checkUrls(name, pool.nodes(), details.keySet());
		List<NodeSettings> nodes = new ArrayList<>();
		pool.nodes().forEach((id, node) -> nodes.add(node(name, id, node, details.get(id))));
		if (pool.nodes().isEmpty()) {
			details.forEach((id, detail) -> nodes.add(node(name, id, defaults(CacheProperties.Node.class), detail)));
		}
		checkNodes(name, pool, nodes);
		warnOfUnusedSettings(name, pool);
		if (contradictsTwemproxy(pool, nodes)) {
			logger.warn("Pool '{}' numbers its nodes by their labels, as twemproxy does. Remove each node's 'index', "
					+ "or remove the labels if the keys were placed by index", name);
			// The stored placement has the indexes, so a pool that has followed them
			// fails to start.
			nodes.replaceAll(NodeSettings::withoutIndex);
		}
		return settings(name, pool, nodes);
	}

	/**
	 * Whether a pool has twemproxy's names as labels, and indexes in another order than
	 * twemproxy's. Other clients hash with {@code crc32a} too, so there the indexes
	 * count.
	 */
	private static boolean contradictsTwemproxy(CacheProperties.Pool pool, List<NodeSettings> nodes) {
		if (!ContinuumFactory.isModula(pool.continuum(), pool.hash()) || "crc32a".equals(pool.hash())
				|| nodes.stream().anyMatch((node) -> node.label() == null || node.index() == null)) {
			return false;
		}
		List<Integer> indexes = nodes.stream().sorted(ContinuumFactory.AS_TWEMPROXY).map(NodeSettings::index).toList();
		return !indexes.equals(indexes.stream().sorted().toList());
	}

	private void checkNodes(String name, CacheProperties.Pool pool, List<NodeSettings> nodes) {
		boolean hasServers = nodes.stream().anyMatch(NodeSettings::isServer);
		for (int i = 0; i < nodes.size(); i++) {
			NodeSettings node = nodes.get(i);
			if (node.isPrivate() && !pool.allowPrivateNodes() && (this.sharedCoordination || hasServers)) {
				throw privateNode(name, node.id(), this.sharedCoordination ? "the instances share a coordination store"
						: "the pool's other nodes are servers");
			}
			for (NodeSettings earlier : nodes.subList(0, i)) {
				if (earlier.hasSameDatabase(node)) {
					throw sameDatabase(name, earlier, node);
				}
			}
		}
	}

	/**
	 * Warns of settings that belong to another type of pool, or to a feature that is off.
	 */
	private static void warnOfUnusedSettings(String name, CacheProperties.Pool pool) {
		CacheProperties.Pool defaults = defaults(CacheProperties.Pool.class);
		String key = PREFIX + name + ".";
		if (pool.type() == CacheProperties.PoolType.SHARDED) {
			String reason = "the pool is sharded, and has each key on only one node. Set its 'type' to replicated";
			warnIfChanged(key + "write", pool.write(), defaults.write(), reason);
			warnIfChanged(key + "read", pool.read(), defaults.read(), reason);
		}
		else {
			String reason = "a replicated pool does not migrate. Set its 'type' to sharded";
			warnIfChanged(key + "on-change", pool.onChange(), defaults.onChange(), reason);
			warnIfChanged(key + "migration", pool.migration(), defaults.migration(), reason);
		}
		if (!StringUtils.hasText(pool.failoverPool())) {
			warnIfChanged(key + "failover-ttl", pool.failoverTtl(), defaults.failoverTtl(),
					"the pool has no failover pool. Set its 'failover-pool'");
		}
	}

	private static void warnIfChanged(String key, Object value, Object defaultValue, String reason) {
		if (!value.equals(defaultValue)) {
			logger.warn("'{}' has no effect, because {}, or remove the setting", key, reason);
		}
	}

	private static void checkUrls(String pool, Map<String, CacheProperties.Node> nodes, Set<String> idsWithDetails) {
		String key = PREFIX + pool + ".nodes";
		idsWithDetails.forEach((id) -> PropertyChecks.checkPoolOrNode(key + "." + id, id));
		PropertyChecks.require(!nodes.isEmpty() || !idsWithDetails.isEmpty(), key, null,
				"a map with one node or more, each with its 'url'");
		nodes.forEach(
				(id, node) -> PropertyChecks.require(StringUtils.hasText(node.url()) || idsWithDetails.contains(id),
						key + "." + id + ".url", null, "a URL such as 'redis://localhost:6379' or 'memory:'"));
	}

	/** The default pool with one node, and with the defaults of all other properties. */
	static PoolSettings defaultPool(String node, String url, Map<String, ?> properties) {
		int weight = defaults(CacheProperties.Node.class).weight();
		CacheProperties.Pool pool = new Binder(new MapConfigurationPropertySource(properties)).bindOrCreate("",
				CacheProperties.Pool.class);
		return settings(DefaultPool.NAME, pool, List.of(NodeSettings.of(node, url, weight)));
	}

	/** Returns a pool with one private node. */
	static PoolSettings inMemory(String name) {
		return settings(name, defaults(CacheProperties.Pool.class), defaultPool("memory", "memory:", Map.of()).nodes());
	}

	private static <T> T defaults(Class<T> type) {
		return new Binder().bindOrCreate("", Bindable.of(type));
	}

	private static PoolSettings settings(String name, CacheProperties.Pool pool, List<NodeSettings> nodes) {
		return new PoolSettings(name, PoolSettings.Type.valueOf(pool.type().name()), placement(pool), pool.defaultTtl(),
				pool.timeout(), load(pool), migration(pool), health(pool), replicas(pool), near(pool), failover(pool),
				values(pool), nodes);
	}

	private static PlacementSettings placement(CacheProperties.Pool pool) {
		return new PlacementSettings(pool.continuum(), pool.hash(), pool.hashTag(), pool.keyPrefix(),
				pool.ownsAllKeys());
	}

	private static LoadSettings load(CacheProperties.Pool pool) {
		return new LoadSettings(pool.load().deadline(), pool.load().negativeTtl());
	}

	private static MigrationSettings migration(CacheProperties.Pool pool) {
		return new MigrationSettings(PoolSettings.OnChange.valueOf(pool.onChange().name()), pool.migration().rate(),
				PoolSettings.MigrationFence.valueOf(pool.migration().fence().name()));
	}

	private static @Nullable NearSettings near(CacheProperties.Pool pool) {
		return pool.nearCache().enabled()
				? new NearSettings(pool.nearCache().maxEntries(), pool.nearCache().maxStaleness()) : null;
	}

	private static @Nullable FailoverSettings failover(CacheProperties.Pool pool) {
		return StringUtils.hasText(pool.failoverPool()) ? new FailoverSettings(pool.failoverPool(), pool.failoverTtl())
				: null;
	}

	private static ValueSettings values(CacheProperties.Pool pool) {
		return new ValueSettings(bytes(pool.values().maxSize()), bytes(pool.values().compressAbove()));
	}

	private static @Nullable Integer bytes(@Nullable DataSize size) {
		return (size != null) ? Math.toIntExact(size.toBytes()) : null;
	}

	private static HealthSettings health(CacheProperties.Pool pool) {
		CacheProperties.Health health = pool.health();
		return new HealthSettings(health.failures(), health.probeInterval(), health.maxProbeInterval(),
				health.maxInFlight());
	}

	private static ReplicaSettings replicas(CacheProperties.Pool pool) {
		CacheProperties.Repair repair = pool.repair();
		double budget = Integer.parseInt(pool.read().hedgeBudget().replace("%", "")) / 100.0;
		return new ReplicaSettings(ReplicaSettings.Write.valueOf(pool.write().name()), budget, pool.read().askOthers(),
				repair.ttl(), repair.warmUp(), repair.maxMissed(), repair.directory());
	}

	private NodeSettings node(String pool, String id, CacheProperties.Node node,
			@Nullable NodeConnectionDetails details) {
		return (details != null) ? nodeFromDetails(pool, id, node, details) : nodeFromProperties(pool, id, node);
	}

	private NodeSettings nodeFromProperties(String pool, String id, CacheProperties.Node node) {
		return new NodeSettings(id, String.valueOf(node.url()), node.weight(), node.label(), node.index(),
				node.username(), node.password(),
				ssl(pool, id, bundle(PREFIX + pool + ".nodes." + id + ".ssl.bundle", node.ssl().bundle())), node.zone(),
				node.readFrom());
	}

	private NodeSettings nodeFromDetails(String pool, String id, CacheProperties.Node node,
			NodeConnectionDetails details) {
		return new NodeSettings(id, details.getUrl().trim(), node.weight(), node.label(), node.index(),
				details.getUsername(), details.getPassword(), ssl(pool, id, details.getSslBundle()), node.zone(),
				List.of());
	}

	private @Nullable SslBundle bundle(String key, @Nullable String bundle) {
		if (!StringUtils.hasText(bundle)) {
			return null;
		}
		return PropertyChecks.requireBundle(key, bundle, this.sslBundles.getIfAvailable()).getBundle(bundle);
	}

	private @Nullable Supplier<SSLContext> ssl(String pool, String node, @Nullable SslBundle bundle) {
		return (bundle != null) ? ReloadingCertificates.sslContext("Node '" + node + "' of pool '" + pool + "'", bundle,
				this.sslBundles.getIfAvailable()) : null;
	}

	private static StartFailureException sameDatabase(String pool, NodeSettings first, NodeSettings second) {
		return new StartFailureException(
				"The nodes '" + first.id() + "' and '" + second.id() + "' of the pool '" + pool
						+ "' have the same server and database (" + second.address() + ").",
				"Set '" + PREFIX + pool + ".nodes." + second.id() + ".url' to another server or database.");
	}

	private static StartFailureException privateNode(String pool, String node, String conflict) {
		String key = PREFIX + pool;
		return new StartFailureException(
				"The node '" + node + "' of the pool '" + pool + "' is local to each JVM, but " + conflict
						+ ". Each instance would see different values.",
				"Set '" + key + ".nodes." + node
						+ ".url' to a server that all instances share, such as redis://HOST:6379, or set '" + key
						+ ".allow-private-nodes' to true.");
	}

	static StartFailureException unconfigured(String pool) {
		String key = PREFIX + pool;
		return new StartFailureException("The pool '" + pool
				+ "' is not configured, and in memory each instance would see different values. "
				+ "By itself, sm uses only a Redis whose sole or primary connection factory is Lettuce's, without static replicas (beside a ShardedRedisConnectionFactory, Boot creates none), "
				+ "or the database of coordination 'jdbc', if the DataSource is a pool of HikariCP.",
				"Set '" + key
						+ ".nodes.n1.url' to a server that all instances share, such as redis://HOST:6379, or set it to "
						+ "memory: and '" + key + ".allow-private-nodes' to true.");
	}

}
