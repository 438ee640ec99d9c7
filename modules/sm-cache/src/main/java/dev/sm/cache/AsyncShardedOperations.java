package dev.sm.cache;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;

/**
 * Asynchronous variant of {@link ShardedOperations}. Arguments are checked immediately;
 * any other failure completes the future with the exception that the blocking method
 * throws. Futures may complete on a thread of a client library: switch to your own
 * executor before you block. Implementations are thread-safe.
 */
public interface AsyncShardedOperations {

	<T> CompletableFuture<@Nullable T> get(String key, Class<T> type);

	<T> CompletableFuture<@Nullable T> get(String key, ParameterizedTypeReference<T> type);

	<T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, Class<T> type);

	<T> CompletableFuture<Map<String, T>> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type);

	CompletableFuture<@Nullable Void> set(String key, Object value);

	CompletableFuture<@Nullable Void> set(String key, Object value, Duration ttl);

	CompletableFuture<@Nullable Void> multiSet(Map<String, ?> values, @Nullable Duration ttl);

	CompletableFuture<Boolean> setIfAbsent(String key, Object value, @Nullable Duration ttl);

	CompletableFuture<Boolean> delete(String key);

	CompletableFuture<Long> multiDelete(Collection<String> keys);

	CompletableFuture<Long> increment(String key, long delta);

	CompletableFuture<Boolean> expire(String key, Duration ttl);

	/**
	 * Like {@link ShardedOperations#getOrLoad(String, Class, Duration, Callable)}, but
	 * <b>the loader runs on another thread</b>. It does not see the caller's transaction,
	 * security context, tenant or other thread-local state. Cancelling the future, or its
	 * {@code orTimeout}, ends the wait. A loader that has started runs on, and its result
	 * is stored, unless the caller's transaction has {@linkplain ShardedOperations#evict
	 * evicted} the key.
	 * @param key the key
	 * @param type the type of the value
	 * @param ttl the TTL of a loaded value
	 * @param loader returns the value to cache; may block
	 * @param <T> the type of the value
	 * @return the value as the cache reads it back, or {@code null} if the loader
	 * returned none
	 */
	<T> CompletableFuture<@Nullable T> getOrLoad(String key, Class<T> type, Duration ttl, Callable<@Nullable T> loader);

	/**
	 * Like {@link #getOrLoad(String, Class, Duration, Callable)}, for a generic type.
	 * <b>The loader runs on another thread.</b>
	 * @param key the key
	 * @param type the type of the value
	 * @param ttl the TTL of a loaded value
	 * @param loader returns the value to cache; may block
	 * @param <T> the type of the value
	 * @return the value as the cache reads it back, or {@code null} if the loader
	 * returned none
	 */
	<T> CompletableFuture<@Nullable T> getOrLoad(String key, ParameterizedTypeReference<T> type, Duration ttl,
			Callable<@Nullable T> loader);

}
