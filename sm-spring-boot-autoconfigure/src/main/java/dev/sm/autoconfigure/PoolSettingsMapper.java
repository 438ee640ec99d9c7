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
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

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

	private final ObjectProvider<SslBundles> sslBundles;

	private final NodeConnectionDetailsResolver connected;

	/**
	 * Whether instances share a coordination store, so that they should share nodes too.
	 */
	private final boolean sharedCoordination;

	PoolSettingsMapper(ObjectProvider<SslBundles> sslBundles, NodeConnectionDetailsResolver connected,
			boolean sharedCoordination) {
		this.sslBundles = sslBundles;
		this.connected = connected;
		this.sharedCoordination = sharedCoordination;
	}

	/** Empty if no pool is configured and no node has connection details. */
	List<PoolSettings> map() {
		List<PoolSettings> settings = new ArrayList<>();
		this.connected.pools().forEach((name, pool) -> settings.add(map(name, pool)));
		return settings;
	}

	private PoolSettings map(String name, CacheProperties.Pool pool) {
		Map<String, NodeConnectionDetails> details = this.connected.of(name, pool);
		checkUrls(name, pool.nodes(), details.keySet());
		List<NodeSettings> nodes = new ArrayList<>();
		pool.nodes().forEach((id, node) -> nodes.add(node(name, id, pool, node, details.get(id))));
		if (pool.nodes().isEmpty()) {
			details
				.forEach((id, detail) -> nodes.add(node(name, id, pool, defaults(CacheProperties.Node.class), detail)));
		}
		return settings(name, pool, nodes);
	}

	private static void checkUrls(String pool, Map<String, CacheProperties.Node> nodes, Set<String> connected) {
		String key = PREFIX + pool + ".nodes";
		connected.forEach((id) -> PropertyChecks.checkPoolOrNode(key + "." + id, id));
		PropertyChecks.require(!nodes.isEmpty() || !connected.isEmpty(), key, null,
				"a map with one node or more, each with its 'url'");
		nodes.forEach((id, node) -> PropertyChecks.require(StringUtils.hasText(node.url()) || connected.contains(id),
				key + "." + id + ".url", null, "a URL such as 'redis://localhost:6379' or 'memory:'"));
	}

	/** The default pool with one node, and with the defaults of all other properties. */
	static PoolSettings defaultPool(String node, String url, Map<String, ?> properties) {
		int weight = defaults(CacheProperties.Node.class).weight();
		CacheProperties.Pool pool = new Binder(new MapConfigurationPropertySource(properties)).bindOrCreate("",
				CacheProperties.Pool.class);
		return settings(DefaultPool.NAME, pool,
				List.of(new NodeSettings(node, url, weight, null, null, null, null, null, null, List.of())));
	}

	/** Returns a pool with one private node. */
	static PoolSettings inMemory(String name) {
		return settings(name, defaults(CacheProperties.Pool.class), defaultPool("memory", "memory:", Map.of()).nodes());
	}

	private static <T> T defaults(Class<T> type) {
		return new Binder().bindOrCreate("", Bindable.of(type));
	}

	private static PoolSettings settings(String name, CacheProperties.Pool pool, List<NodeSettings> nodes) {
		NearSettings near = pool.nearCache().enabled()
				? new NearSettings(pool.nearCache().maxEntries(), pool.nearCache().maxStaleness()) : null;
		FailoverSettings failover = StringUtils.hasText(pool.failoverPool())
				? new FailoverSettings(pool.failoverPool(), pool.failoverTtl()) : null;
		LoadSettings load = new LoadSettings(pool.load().deadline(), pool.load().negativeTtl());
		ValueSettings values = new ValueSettings(bytes(pool.values().maxSize()), bytes(pool.values().compressAbove()));
		return new PoolSettings(name, PoolSettings.Type.valueOf(pool.type().name()), pool.continuum(), pool.hash(),
				pool.hashTag(), pool.keyPrefix(), pool.ownsAllKeys(), pool.defaultTtl(), pool.timeout(), load,
				PoolSettings.OnChange.valueOf(pool.onChange().name()), pool.migration().rate(),
				PoolSettings.MigrationFence.valueOf(pool.migration().fence().name()), health(pool.health()),
				replicas(pool), near, failover, values, nodes);
	}

	private static @Nullable Integer bytes(@Nullable DataSize size) {
		return (size != null) ? Math.toIntExact(size.toBytes()) : null;
	}

	private static HealthSettings health(CacheProperties.Health health) {
		return new HealthSettings(health.failures(), health.probeInterval(), health.maxProbeInterval(),
				health.maxInFlight());
	}

	private static ReplicaSettings replicas(CacheProperties.Pool pool) {
		CacheProperties.Repair repair = pool.repair();
		double budget = Integer.parseInt(pool.read().hedgeBudget().replace("%", "")) / 100.0;
		return new ReplicaSettings(ReplicaSettings.Write.valueOf(pool.write().name()), budget, pool.read().askOthers(),
				repair.ttl(), repair.warmUp(), repair.maxMissed(), repair.directory());
	}

	private NodeSettings node(String pool, String id, CacheProperties.Pool settings, CacheProperties.Node node,
			@Nullable NodeConnectionDetails details) {
		NodeSettings mapped = (details != null) ? connected(id, node, details) : configured(pool, id, node);
		if (this.sharedCoordination && !settings.allowPrivateNodes() && mapped.isPrivate()) {
			throw privateNode(pool, id);
		}
		return mapped;
	}

	private NodeSettings configured(String pool, String id, CacheProperties.Node node) {
		return new NodeSettings(id, String.valueOf(node.url()).trim(), node.weight(), node.label(), node.index(),
				node.username(), node.password(),
				ssl(PREFIX + pool + ".nodes." + id + ".ssl.bundle", node.ssl().bundle()), node.zone(),
				node.readFrom().stream().map(String::trim).toList());
	}

	private static NodeSettings connected(String id, CacheProperties.Node node, NodeConnectionDetails details) {
		SslBundle bundle = details.getSslBundle();
		return new NodeSettings(id, details.getUrl().trim(), node.weight(), node.label(), node.index(),
				details.getUsername(), details.getPassword(), (bundle != null) ? bundle::createSslContext : null,
				node.zone(), List.of());
	}

	private @Nullable Supplier<SSLContext> ssl(String key, @Nullable String bundle) {
		if (!StringUtils.hasText(bundle)) {
			return null;
		}
		SslBundles bundles = PropertyChecks.requireBundle(key, bundle, this.sslBundles.getIfAvailable());
		return () -> bundles.getBundle(bundle).createSslContext();
	}

	private static StartFailureException privateNode(String pool, String node) {
		String key = PREFIX + pool;
		return new StartFailureException(
				"The node '" + node + "' of the pool '" + pool
						+ "' is local to each JVM, but the instances share a coordination store. "
						+ "Each instance would see different values.",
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
