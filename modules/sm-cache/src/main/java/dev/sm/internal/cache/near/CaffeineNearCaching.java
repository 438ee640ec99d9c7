package dev.sm.internal.cache.near;

import java.util.function.LongSupplier;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.cache.NearCacheStatistics;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NearSettings;
import dev.sm.storage.TrackingStorage;

/**
 * Near cache that uses one Caffeine cache for all nodes of a pool.
 */
public final class CaffeineNearCaching implements NearCache {

	private final Cache<NearKey, NearEntry> entries;

	private final long maxStalenessNanos;

	private final LongSupplier clock;

	private final NearCounters counters = new NearCounters();

	/**
	 * @param clock returns nanoseconds from an arbitrary origin
	 */
	public CaffeineNearCaching(NearSettings settings, LongSupplier clock) {
		this.entries = Caffeine.newBuilder().maximumSize(settings.maxEntries()).executor(Runnable::run).build();
		this.maxStalenessNanos = settings.maxStaleness().toNanos();
		this.clock = clock;
	}

	@Override
	public NearStorage of(TrackingStorage node, boolean replica) {
		NearNode near = new NearNode(node, replica, this.entries.asMap(), new Tracking(this.maxStalenessNanos),
				this.clock, this.counters);
		node.track(near);
		return near;
	}

	@Override
	public NearCacheStatistics counts() {
		return this.counters.counts();
	}

}
