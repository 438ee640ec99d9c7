package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.core.PriorityOrdered;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheWriter.TtlFunction;

/**
 * Interceptor that gives the pool the loads of {@code sync = true} methods that return a
 * future or a publisher. {@link RedisCache} does not pass them to its writer. Here they
 * arrive from every cache manager and resolver, and those stay as they are.
 */
@SuppressWarnings("serial")
public final class PoolCacheInterceptor extends CacheInterceptor {

	private PoolCacheInterceptor(CacheInterceptor original, BeanFactory beans) {
		configure(original::getErrorHandler, original::getKeyGenerator, original::getCacheResolver, null);
		setCacheOperationSource(original.getCacheOperationSource());
		setBeanFactory(beans);
	}

	@Override
	protected <T> CompletableFuture<T> doRetrieve(Cache cache, Object key, Supplier<CompletableFuture<T>> loader) {
		// Spring's decorator does not defer this operation either
		Cache target = (cache instanceof TransactionAwareCacheDecorator decorator) ? decorator.getTargetCache() : cache;
		// a subclass may have other keys or values than its configuration tells
		if (target.getClass() == RedisCache.class && target.getNativeCache() instanceof PoolCacheWriter writer) {
			return super.doRetrieve(new LoadingCache((RedisCache) target, writer), key, loader);
		}
		return super.doRetrieve(cache, key, loader);
	}

	/** View of a cache, with the same keys, values and TTLs. */
	private static final class LoadingCache extends RedisCache {

		private final PoolCacheWriter writer;

		LoadingCache(RedisCache cache, PoolCacheWriter writer) {
			super(cache.getName(), writer, cache.getCacheConfiguration());
			this.writer = writer;
		}

		@Override
		@SuppressWarnings({ "unchecked", "NullAway" })
		public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
			byte[] binaryKey = serializeCacheKey(createCacheKey(key));
			TtlFunction ttl = getCacheConfiguration().getTtlFunction();
			Duration idle = getCacheConfiguration().isTimeToIdleEnabled() ? ttl.getTimeToLive(key, null) : null;
			AtomicReference<@Nullable Object> own = new AtomicReference<>();
			CompletableFuture<byte @Nullable []> read = this.writer.retrieve(getName(), binaryKey, idle, () -> {
				CompletableFuture<T> source = loader.get();
				return Futures.cancelling(source, source.thenApply((loaded) -> {
					Object value = toStoreValue(loaded);
					own.set(value);
					return this.writer.loaded(getName(), binaryKey, serializeCacheValue(value),
							ttl.getTimeToLive(key, value));
				}));
			});
			CompletableFuture<T> result = read.thenApply((found) -> (T) fromStoreValue(
					(own.get() != null) ? own.get() : deserializeCacheValue(Objects.requireNonNull(found))));
			return Futures.cancelling(read, Futures.relay(result, new CancelledByDependent<>()));
		}

	}

	/** Spring gives the caller a dependent future, whose end must reach the load. */
	private static final class CancelledByDependent<T> extends CompletableFuture<T> {

		@Override
		public <U> CompletableFuture<U> newIncompleteFuture() {
			return Futures.cancelling(this, new CompletableFuture<>());
		}

	}

	/** Post-processor that puts this interceptor in the place of Spring's. */
	public static final class Installer implements BeanPostProcessor, PriorityOrdered {

		private final BeanFactory beans;

		public Installer(BeanFactory beans) {
			this.beans = beans;
		}

		/** Early, because the creation of another post-processor creates the advisors. */
		@Override
		public int getOrder() {
			return LOWEST_PRECEDENCE;
		}

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			return (bean.getClass() == CacheInterceptor.class)
					? new PoolCacheInterceptor((CacheInterceptor) bean, this.beans) : bean;
		}

	}

}
