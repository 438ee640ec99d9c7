package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.connection.RedisConnectionSource;
import dev.sm.internal.cache.loading.Evictions;
import dev.sm.internal.cache.loading.Loads;
import dev.sm.internal.cache.loading.ReadThroughLoad;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.redis.PoolConnections;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;

/**
 * The asynchronous counterpart of {@link BlockingOperations}. Its futures may complete on
 * a thread that reads responses, so their callbacks must not block. Thread-safe.
 */
final class AsyncOperations implements AsyncShardedOperations, RedisConnectionSource {

	private final Pool pool;

	private final RequestFactory requests;

	private final Loads loads;

	private final Evictions evictions;

	AsyncOperations(Pool pool, Loads loads, RequestFactory requests) {
		this.loads = loads;
		this.evictions = new Evictions(pool);
		this.pool = pool;
		this.requests = requests;
	}

	@Override
	public Supplier<?> redisConnections() {
		return new PoolConnections(this.pool);
	}

	@Override
	public <T> CompletableFuture<@Nullable T> get(String key, Class<T> type) {
		return this.pool.dispatcher().async(this.requests.<T>get(key, type));
	}

	@Override
	public <T> CompletableFuture<@Nullable T> get(String key, ParameterizedTypeReference<T> type) {
		return this.pool.dispatcher().async(this.requests.<T>get(key, RequestFactory.typeOf(type)));
	}

	@Override
	public <T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, Class<T> type) {
		return this.pool.dispatcher().multi().async(this.requests.<T>multiGet(keys, type));
	}

	@Override
	public <T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type) {
		return this.pool.dispatcher().multi().async(this.requests.<T>multiGet(keys, RequestFactory.typeOf(type)));
	}

	@Override
	public CompletableFuture<@Nullable Void> set(String key, Object value) {
		return this.pool.dispatcher().async(this.requests.set(key, value));
	}

	@Override
	public CompletableFuture<@Nullable Void> set(String key, Object value, Duration ttl) {
		return this.pool.dispatcher().async(this.requests.set(key, value, ttl));
	}

	@Override
	public CompletableFuture<@Nullable Void> multiSet(Map<String, ?> values, @Nullable Duration ttl) {
		return this.pool.dispatcher().multi().async(this.requests.multiSet(values, ttl));
	}

	@Override
	public CompletableFuture<Boolean> setIfAbsent(String key, Object value, @Nullable Duration ttl) {
		return this.pool.dispatcher().async(this.requests.setIfAbsent(key, value, ttl));
	}

	@Override
	public CompletableFuture<Boolean> delete(String key) {
		return this.evictions.async(this.requests.delete(key));
	}

	@Override
	public CompletableFuture<Long> multiDelete(Collection<String> keys) {
		return this.evictions.async(this.requests.multiDelete(keys));
	}

	@Override
	public CompletableFuture<Long> increment(String key, long delta) {
		return this.pool.dispatcher().async(this.requests.increment(key, delta));
	}

	@Override
	public CompletableFuture<Boolean> expire(String key, Duration ttl) {
		return this.pool.dispatcher().async(this.requests.expire(key, ttl));
	}

	@Override
	public <T> CompletableFuture<@Nullable T> getOrLoad(String key, Class<T> type, Duration ttl,
			Callable<@Nullable T> loader) {
		return load(key, type, ttl, loader);
	}

	@Override
	public <T> CompletableFuture<@Nullable T> getOrLoad(String key, ParameterizedTypeReference<T> type, Duration ttl,
			Callable<@Nullable T> loader) {
		return load(key, RequestFactory.typeOf(type), ttl, loader);
	}

	private <T> CompletableFuture<@Nullable T> load(String key, Type type, Duration ttl, Callable<@Nullable T> loader) {
		return new ReadThroughLoad<T>(this.pool, this.loads, this.requests, key, type, ttl, loader).async();
	}

}
