package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Function;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.ShardedOperations;
import org.jspecify.annotations.Nullable;

import org.springframework.cache.Cache;
import org.springframework.cache.transaction.AbstractTransactionSupportingCacheManager;

/**
 * Cache manager for Spring that stores entries in pools, so that all instances share
 * them. Each entry has the key {@code NAME::KEY}. {@code @Cacheable(sync = true)} loads
 * through {@link ShardedOperations#getOrLoad}. Caches that are not configured are created
 * on first use, unless you disable that. Thread-safe once it is built.
 */
public final class ShardedCacheManager extends AbstractTransactionSupportingCacheManager {

	private final Function<String, ? extends ShardedOperations> pools;

	private final CacheCodec codec;

	private final Map<String, Settings> configured;

	private final @Nullable Settings others;

	private final Executor executor;

	private ShardedCacheManager(Builder builder) {
		this.pools = builder.pools;
		this.codec = builder.codec;
		this.configured = new LinkedHashMap<>(builder.caches);
		this.others = builder.others;
		this.executor = builder.executor;
		setTransactionAware(builder.transactionAware);
	}

	/**
	 * Returns a new builder.
	 * @param pools returns the operations of a pool by its name
	 * @param codec the codec, which must store type names: values are decoded as {@code
	 * Object}
	 */
	public static Builder builder(Function<String, ? extends ShardedOperations> pools, CacheCodec codec) {
		return new Builder(pools, codec);
	}

	@Override
	protected List<Cache> loadCaches() {
		List<Cache> caches = new ArrayList<>();
		this.configured.forEach((name, settings) -> caches.add(create(name, settings)));
		return caches;
	}

	@Override
	protected @Nullable Cache getMissingCache(String name) {
		return (this.others != null) ? create(name, this.others) : null;
	}

	private Cache create(String name, Settings settings) {
		return new ShardedCache(name, settings, this.pools.apply(settings.pool()), this.codec, this.executor);
	}

	/**
	 * Settings of a cache. Immutable.
	 *
	 * @param ttl the TTL of entries, or {@code null} for the pool's default
	 * @param nullValues whether to cache {@code null}; otherwise, {@code null} removes an
	 * existing entry
	 */
	public record Settings(String pool, @Nullable Duration ttl, boolean nullValues) {

	}

	/** Cache with statistics. */
	public interface Counted extends Cache {

		/** Returns the statistics of this instance. */
		Counts counts();

	}

	/**
	 * Statistics of a cache in one instance.
	 *
	 * @param hits the number of reads that found an entry
	 * @param misses the number of reads that found none
	 * @param puts the number of entries that were written
	 * @param evictions the number of entries that were removed, including by clearing
	 */
	public record Counts(long hits, long misses, long puts, long evictions) {

	}

	/** Builder of a cache manager. Not thread-safe. */
	public static final class Builder {

		private final Function<String, ? extends ShardedOperations> pools;

		private final CacheCodec codec;

		private final Map<String, Settings> caches = new LinkedHashMap<>();

		private @Nullable Settings others;

		private boolean transactionAware;

		private Executor executor = ForkJoinPool.commonPool();

		private Builder(Function<String, ? extends ShardedOperations> pools, CacheCodec codec) {
			this.pools = pools;
			this.codec = codec;
		}

		/** Adds a cache that exists from the start. */
		public Builder cache(String name, Settings settings) {
			this.caches.put(name, settings);
			return this;
		}

		/**
		 * Sets the settings of caches that were not added. Without these settings, there
		 * are no other caches.
		 */
		public Builder others(@Nullable Settings settings) {
			this.others = settings;
			return this;
		}

		/**
		 * Sets whether writes and removals in a transaction wait for its commit.
		 * @param transactionAware whether they wait; {@code false} by default
		 */
		public Builder transactionAware(boolean transactionAware) {
			this.transactionAware = transactionAware;
			return this;
		}

		/**
		 * Sets the executor that waits for methods with a future or reactive result after
		 * a cache miss.
		 * @param executor the executor, whose threads may block; by default the JVM's
		 * common pool
		 */
		public Builder executor(Executor executor) {
			this.executor = executor;
			return this;
		}

		/**
		 * Creates the manager and its caches.
		 * @throws IllegalArgumentException if the name of a cache is invalid, or a pool
		 * does not exist
		 */
		public ShardedCacheManager build() {
			ShardedCacheManager manager = new ShardedCacheManager(this);
			manager.afterPropertiesSet();
			return manager;
		}

	}

}
