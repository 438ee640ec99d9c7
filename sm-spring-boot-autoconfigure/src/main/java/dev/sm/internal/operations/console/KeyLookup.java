package dev.sm.internal.operations.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

import dev.sm.cache.Placement;
import dev.sm.cache.ShardedTemplates;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.jspecify.annotations.Nullable;

/**
 * Lookup of the place of a key: the node in each pool, and the shard and its owner in
 * each service. Thread-safe.
 */
public final class KeyLookup {

	private static final int MAX_KEY = 1024;

	private final Supplier<Map<String, ShardManager>> services;

	private final ShardedTemplates templates;

	private final ShardRouter router;

	/**
	 * Creates a lookup.
	 * @param services supplies the managers of the services by name
	 */
	public KeyLookup(Supplier<Map<String, ShardManager>> services, ShardedTemplates templates, ShardRouter router) {
		this.services = services;
		this.templates = templates;
		this.router = router;
	}

	Found find(String key) {
		if (key.isEmpty() || key.length() > MAX_KEY) {
			throw new IllegalArgumentException(
					"'key' must have 1 to " + MAX_KEY + " characters (had " + key.length() + ")");
		}
		List<InPool> pools = new ArrayList<>();
		for (String pool : new TreeSet<>(this.templates.names())) {
			Placement placement = this.templates.get(pool).explain(key);
			pools.add(new InPool(pool, placement.node(), placement.nodes(), placement.why()));
		}
		List<InService> found = new ArrayList<>();
		new TreeMap<>(this.services.get())
			.forEach((service, manager) -> inService(service, manager, key).ifPresent(found::add));
		return new Found(key, pools, found);
	}

	private Optional<InService> inService(String service, ShardManager manager, String key) {
		ShardRouter routes = this.router.forService(service);
		String shard;
		try {
			shard = routes.shardFor(key);
		}
		catch (IllegalStateException ex) {
			// a service without fixed shards has no shard for a key
			return Optional.empty();
		}
		ShardInfo info = manager.describe()
			.shards()
			.stream()
			.filter((candidate) -> candidate.id().equals(shard))
			.findFirst()
			.orElse(new ShardInfo(shard, null, 0, ShardState.UNPLACED, 0, List.of(), ""));
		String address = routes.ownerOf(shard).map(ShardOwner::address).map(String::valueOf).orElse(null);
		return Optional.of(new InService(service, shard, info.owner(), address, info.epoch(), info.state(),
				info.standbys(), info.reason()));
	}

	/**
	 * Result of a lookup.
	 *
	 * @param services its place in each service that maps keys to shards
	 */
	record Found(String key, List<InPool> pools, List<InService> services) {

	}

	/**
	 * Place of a key in a pool.
	 *
	 * @param nodes the nodes in the order of preference
	 */
	record InPool(String pool, String node, List<String> nodes, Map<String, Object> why) {

	}

	/**
	 * Place of a key in a service.
	 *
	 * @param owner the owner of the shard, or {@code null}
	 * @param address the address for requests to the shard
	 * @param reason why it has this owner, or none
	 */
	record InService(String service, String shard, @Nullable String owner, @Nullable String address, long epoch,
			ShardState state, List<String> standbys, String reason) {

	}

}
