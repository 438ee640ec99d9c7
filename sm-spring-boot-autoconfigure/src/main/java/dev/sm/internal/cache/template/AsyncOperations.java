package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.loading.ReadThroughLoad;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;

/**
 * Implementation of the asynchronous operations, which a router assigns to pools.
 */
final class AsyncOperations implements AsyncShardedOperations {

	private final OperationRouter router;

	AsyncOperations(OperationRouter router) {
		this.router = router;
	}

	@Override
	public <T> CompletableFuture<@Nullable T> get(String key, Class<T> type) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().<T>get(key, type));
	}

	@Override
	public <T> CompletableFuture<@Nullable T> get(String key, ParameterizedTypeReference<T> type) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().<T>get(key, RequestFactory.typeOf(type)));
	}

	@Override
	public <T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, Class<T> type) {
		return this.router.<T>get(keys, type).async();
	}

	@Override
	public <T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type) {
		return this.router.<T>get(keys, RequestFactory.typeOf(type)).async();
	}

	@Override
	public CompletableFuture<@Nullable Void> set(String key, Object value) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().set(key, value));
	}

	@Override
	public CompletableFuture<@Nullable Void> set(String key, Object value, Duration ttl) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().set(key, value, ttl));
	}

	@Override
	public CompletableFuture<@Nullable Void> multiSet(Map<String, ?> values, @Nullable Duration ttl) {
		return this.router.set(values, ttl).async();
	}

	@Override
	public CompletableFuture<Boolean> setIfAbsent(String key, Object value, @Nullable Duration ttl) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().setIfAbsent(key, value, ttl));
	}

	@Override
	public CompletableFuture<Boolean> delete(String key) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().delete(key));
	}

	@Override
	public CompletableFuture<Long> multiDelete(Collection<String> keys) {
		return this.router.delete(keys).async();
	}

	@Override
	public CompletableFuture<Long> increment(String key, long delta) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().increment(key, delta));
	}

	@Override
	public CompletableFuture<Boolean> expire(String key, Duration ttl) {
		Target target = this.router.of(key);
		return target.pool().runner().async(target.requests().expire(key, ttl));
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
		Target target = this.router.of(key);
		return new ReadThroughLoad<T>(target.pool(), target.requests(), key, type, ttl, loader)
			.async(target.pool().loadExecutor());
	}

}
