package dev.sm.autoconfigure;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.start.RelaxedNames;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.cache.autoconfigure.CacheManagerCustomizer;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.core.Ordered;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Customizer that gives Boot's cache manager the writer of the pools. It fails the start
 * if the application's own beans leave the writer unused.
 */
final class PoolCacheCustomizer implements RedisCacheManagerBuilderCustomizer,
		CacheManagerCustomizer<RedisCacheManager>, SmartInitializingSingleton, Ordered {

	private static final Logger logger = LoggerFactory.getLogger(PoolCacheCustomizer.class);

	/**
	 * Looked up late. JPA waits for the cache manager, and the pools wait for the
	 * initialization of the database, which may wait for JPA.
	 */
	private final SingletonSupplier<Function<String, Pool>> pools;

	private final RedisCacheWriter writer;

	private final ListableBeanFactory beans;

	private volatile boolean injected;

	private volatile boolean usedByBoot;

	PoolCacheCustomizer(CacheProperties properties, ShardedTemplates templates, ListableBeanFactory beans) {
		this.pools = SingletonSupplier.of(() -> pools(properties, templates));
		this.writer = new PoolCacheWriter((cache) -> this.pools.obtain().apply(cache));
		this.beans = beans;
	}

	private static Function<String, Pool> pools(CacheProperties properties, ShardedTemplates templates) {
		Map<String, Pool> others = new HashMap<>();
		properties.caches().forEach((name, cache) -> {
			if (StringUtils.hasText(cache.pool())) {
				others.put(name, pool(templates, "sm.cache.caches." + name + ".pool", cache.pool()));
			}
		});
		String configured = properties.spring().pool();
		String common = StringUtils.hasText(configured) ? configured : DefaultPool.nameAmong(templates.names());
		Pool commonPool = pool(templates, "sm.cache.spring.pool", common);
		Stream.concat(Stream.of(commonPool), others.values().stream())
			.distinct()
			.forEach(PoolCacheCustomizer::warnOfUnusedSettings);
		Map<String, Pool> byCache = new ConcurrentHashMap<>();
		return others.isEmpty() ? (cache) -> commonPool : (cache) -> byCache.computeIfAbsent(cache,
				(name) -> others.getOrDefault(RelaxedNames.spellingAmong(others.keySet(), name), commonPool));
	}

	private static void warnOfUnusedSettings(Pool pool) {
		String key = PoolSettingsMapper.PREFIX + pool.name();
		if (pool.settings().values().compressAbove() != null) {
			logger.warn(
					"'{}.values.compress-above' applies only to ShardedTemplate. To compress the entries of Spring's caches, use a serializer that does so",
					key);
		}
		if (pool.settings().load().negativeTtl() != null) {
			logger.warn(
					"'{}.load.negative-ttl' applies only to getOrLoad. For Spring's caches, use 'spring.cache.redis.cache-null-values'",
					key);
		}
	}

	private static Pool pool(ShardedTemplates templates, String key, @Nullable String name) {
		if (templates.names().isEmpty()) {
			throw PoolSettingsMapper.unconfigured(DefaultPool.NAME);
		}
		if (name != null && templates.names().contains(name)
				&& templates.get(name) instanceof DefaultShardedTemplate template) {
			return template.pool();
		}
		throw PropertyChecks.invalid(key, name,
				"the name of a pool: " + String.join(", ", new TreeSet<>(templates.names())));
	}

	RedisCacheWriter writerForApplication() {
		this.injected = true;
		return this.writer;
	}

	/** First, so that the application's customizers can wrap the writer. */
	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	public void customize(RedisCacheManagerBuilder builder) {
		builder.cacheWriter(this.writer);
	}

	@Override
	public void customize(RedisCacheManager manager) {
		this.usedByBoot = true;
	}

	@Override
	public void afterSingletonsInstantiated() {
		// a wrong name of a pool fails the start
		this.pools.obtain();
		// this creates lazy managers too
		this.beans.getBeansOfType(CacheManager.class);
		if (this.injected || this.beans.getBeanProvider(CacheManager.class).getIfUnique() instanceof NoOpCacheManager) {
			return;
		}
		if (!this.usedByBoot) {
			throw CacheTypeRegistrar.failure("the application has a CacheManager or CacheResolver of its own",
					"Inject the RedisCacheWriter bean and call RedisCacheManager.builder(writer), or remove your own");
		}
	}

}
