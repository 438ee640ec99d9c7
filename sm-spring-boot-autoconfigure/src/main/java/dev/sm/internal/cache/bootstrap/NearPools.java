package dev.sm.internal.cache.bootstrap;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import org.jspecify.annotations.Nullable;

/**
 * Near caches of the pools that have one.
 */
final class NearPools {

	private final NearCache.@Nullable Factory factory;

	private final LongSupplier clock;

	private final Map<String, NearCache> pools = new ConcurrentHashMap<>();

	NearPools(NearCache.@Nullable Factory factory, LongSupplier clock) {
		this.factory = factory;
		this.clock = clock;
	}

	@Nullable NearCache of(String pool) {
		return this.pools.get(pool);
	}

	/**
	 * Returns the node to use instead of the given one. Nodes that are memory of this JVM
	 * are not cached.
	 * @throws InvalidPoolException if the node does not support near caches
	 */
	NodeStorage wrap(PoolSettings settings, NodeSettings node, NodeStorage storage) {
		NearSettings near = settings.near();
		if (near == null || "memory".equals(node.scheme())) {
			return storage;
		}
		NearCache.Factory factory = this.factory;
		if (factory == null || !(storage instanceof TrackingStorage tracking)) {
			storage.close();
			throw new InvalidPoolException(settings.name(),
					(factory == null)
							? "'near-cache.enabled' needs com.github.ben-manes.caffeine:caffeine on the class path"
							: "'near-cache.enabled' needs nodes that send invalidations, but node '" + node.id() + "' ("
									+ node.scheme() + ") does not");
		}
		return this.pools.computeIfAbsent(settings.name(), (name) -> factory.create(near, this.clock))
			.of(tracking, settings.type() == PoolSettings.Type.REPLICATED);
	}

}
