package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Checks of the properties of pools: their ranges, and what cannot work together. */
final class PoolPropertyChecks {

	private static final String PREFIX = "sm.cache.pools.";

	private static final Pattern PERCENT = Pattern.compile("(100|\\d{1,2})%");

	private static final Pattern HASH_TAG = Pattern.compile("(\\p{Graph}{2})?");

	private static final Duration MIN_STALENESS = Duration.ofMillis(10);

	private PoolPropertyChecks() {
	}

	static void check(Map<String, CacheProperties.Pool> pools, CacheProperties.Jdbc jdbc) {
		PropertyChecks.between("sm.cache.jdbc.connections", jdbc.connections(), 1, 1000);
		PropertyChecks.positive("sm.cache.jdbc.sweep-interval", jdbc.sweepInterval());
		pools.forEach(PoolPropertyChecks::checkPool);
		pools.forEach((name, pool) -> checkFailover(name, pool, pools));
	}

	private static void checkPool(String name, CacheProperties.Pool pool) {
		PropertyChecks.checkPoolOrNode(PREFIX + name, name);
		String prefix = PREFIX + name + ".";
		PropertyChecks.require(!pool.continuum().isBlank(), prefix + "continuum", pool.continuum(),
				"the name of an algorithm, such as 'weighted'");
		PropertyChecks.require(pool.hashTag() == null || HASH_TAG.matcher(pool.hashTag()).matches(),
				prefix + "hash-tag", pool.hashTag(), "two printable ASCII characters, such as '{}', or empty for none");
		PropertyChecks.require(pool.keyPrefix().length() <= 256, prefix + "key-prefix",
				pool.keyPrefix().length() + " characters", "at most 256 characters");
		PropertyChecks.positive(prefix + "default-ttl", pool.defaultTtl());
		PropertyChecks.positive(prefix + "timeout", pool.timeout());
		checkLoad(prefix + "load.", pool.load());
		PropertyChecks.positive(prefix + "near-cache.max-entries", pool.nearCache().maxEntries());
		PropertyChecks.require(pool.nearCache().maxStaleness().compareTo(MIN_STALENESS) >= 0,
				prefix + "near-cache.max-staleness", PropertyChecks.text(pool.nearCache().maxStaleness()),
				MIN_STALENESS.toMillis() + "ms or more");
		PropertyChecks.positive(prefix + "migration.rate", pool.migration().rate());
		PropertyChecks.positive(prefix + "failover-ttl", pool.failoverTtl());
		checkSize(prefix + "values.max-size", pool.values().maxSize(), 1);
		checkSize(prefix + "values.compress-above", pool.values().compressAbove(), 0);
		checkHealth(prefix + "health.", pool.health());
		checkRepair(prefix + "repair.", pool.repair());
		String budget = pool.read().hedgeBudget();
		PropertyChecks.require(PERCENT.matcher(budget).matches(), prefix + "read.hedge-budget", budget,
				"a percentage between 0% and 100%");
		checkNodes(prefix + "nodes", pool.nodes());
		if (pool.nearCache().enabled()) {
			requireConnectionFence(prefix, pool, "near-cache.enabled");
		}
		if (pool.nodes().values().stream().anyMatch((node) -> !node.readFrom().isEmpty())) {
			requireSharded(prefix, pool, "read-from");
			PropertyChecks.require(!pool.nearCache().enabled(), prefix + "near-cache.enabled", true,
					"false with 'read-from', because replicas invalidate values too late");
		}
	}

	private static void checkFailover(String name, CacheProperties.Pool pool, Map<String, CacheProperties.Pool> all) {
		if (!StringUtils.hasText(pool.failoverPool())) {
			return;
		}
		String prefix = PREFIX + name + ".";
		requireSharded(prefix, pool, "failover-pool");
		requireConnectionFence(prefix, pool, "failover-pool");
		CacheProperties.Pool target = all.get(pool.failoverPool());
		PropertyChecks.require(
				target != null && target.type() == CacheProperties.PoolType.SHARDED
						&& !StringUtils.hasText(target.failoverPool()),
				prefix + "failover-pool", pool.failoverPool(),
				"the name of another sharded pool that has no failover pool of its own");
	}

	private static void requireSharded(String prefix, CacheProperties.Pool pool, String feature) {
		PropertyChecks.require(pool.type() == CacheProperties.PoolType.SHARDED, prefix + "type", "replicated",
				"'sharded' with '" + feature + "'");
	}

	private static void requireConnectionFence(String prefix, CacheProperties.Pool pool, String feature) {
		PropertyChecks.require(pool.migration().fence() == CacheProperties.MigrationFence.CONNECTION,
				prefix + "migration.fence", "script",
				"'connection' with '" + feature + "', which does not support scripts");
	}

	private static void checkSize(String key, @Nullable DataSize size, int least) {
		PropertyChecks.require(size == null || (size.toBytes() >= least && size.toBytes() <= Integer.MAX_VALUE), key,
				size, "between " + least + "B and 2047MB");
	}

	private static void checkLoad(String prefix, CacheProperties.Load load) {
		PropertyChecks.positive(prefix + "deadline", load.deadline());
		PropertyChecks.positive(prefix + "negative-ttl", load.negativeTtl());
	}

	private static void checkHealth(String prefix, CacheProperties.Health health) {
		PropertyChecks.positive(prefix + "failures", health.failures());
		PropertyChecks.positive(prefix + "probe-interval", health.probeInterval());
		PropertyChecks.require(health.maxProbeInterval().compareTo(health.probeInterval()) >= 0,
				prefix + "max-probe-interval", health.maxProbeInterval(),
				"'probe-interval' (" + health.probeInterval() + ") or more");
		PropertyChecks.positive(prefix + "max-in-flight", health.maxInFlight());
	}

	private static void checkRepair(String prefix, CacheProperties.Repair repair) {
		PropertyChecks.positive(prefix + "ttl", repair.ttl());
		PropertyChecks.notNegative(prefix + "warm-up", repair.warmUp());
		PropertyChecks.positive(prefix + "max-missed", repair.maxMissed());
	}

	private static void checkNodes(String key, Map<String, CacheProperties.Node> nodes) {
		Set<String> labels = new HashSet<>();
		nodes.forEach((id, node) -> {
			PropertyChecks.checkPoolOrNode(key + "." + id, id);
			checkNode(key + "." + id + ".", node);
			String label = (node.label() != null) ? node.label() : id;
			PropertyChecks.require(labels.add(label), key + "." + id + ".label", label, "unique in its pool");
		});
		int total = nodes.values().stream().mapToInt(CacheProperties.Node::weight).sum();
		if (total == 0 && !nodes.isEmpty()) {
			throw new StartFailureException("All nodes of '" + key + "' have the weight 0, so no node can store keys.",
					"Set the 'weight' of at least one node to 1 or more.");
		}
	}

	private static void checkNode(String prefix, CacheProperties.Node node) {
		PropertyChecks.between(prefix + "weight", node.weight(), 0, NodeSettings.MAX_WEIGHT);
		Integer index = node.index();
		PropertyChecks.require(index == null || index >= 0, prefix + "index", index, "0 or more");
		boolean plainText = Stream.of("redis:", "redis-sentinel:")
			.anyMatch((scheme) -> StringUtils.startsWithIgnoreCase(node.url(), scheme));
		if (plainText && StringUtils.hasText(node.ssl().bundle())
				&& node.readFrom().stream().noneMatch((url) -> url.startsWith("rediss"))) {
			String key = prefix + "ssl.bundle";
			throw new StartFailureException("'" + key + "' is set, but the URL of the node does not use TLS.",
					"Begin the URL with 'rediss', or remove '" + key + "'.");
		}
	}

}
