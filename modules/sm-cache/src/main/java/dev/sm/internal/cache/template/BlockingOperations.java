package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.cache.ShardedOperations;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.loading.Evictions;
import dev.sm.internal.cache.loading.Loads;
import dev.sm.internal.cache.loading.ReadThroughLoad;
import dev.sm.internal.cache.loading.TransactionEvictions;
import dev.sm.internal.cache.pool.KeyScan;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.Assert;

/**
 * The blocking operations of one pool. Each has a {@link RequestFactory} build its
 * request, and waits for the pool's dispatcher. Deletes go through {@link Evictions}, so
 * that they also cancel loads. Thread-safe.
 */
public class BlockingOperations implements ShardedOperations {

	private final Pool pool;

	private final RequestFactory requests;

	private final AsyncOperations async;

	private final Loads loads;

	private final Evictions evictions;

	BlockingOperations(Pool pool, RequestFactory requests) {
		this(pool, new Loads(pool), requests);
	}

	private BlockingOperations(Pool pool, Loads loads, RequestFactory requests) {
		this.loads = loads;
		this.evictions = new Evictions(pool);
		this.pool = pool;
		this.requests = requests;
		this.async = new AsyncOperations(pool, loads, requests);
	}

	@Override
	public <T> @Nullable T get(String key, Class<T> type) {
		return this.pool.dispatcher().await(this.requests.<T>get(key, type));
	}

	@Override
	public <T> @Nullable T get(String key, ParameterizedTypeReference<T> type) {
		return this.pool.dispatcher().await(this.requests.<T>get(key, RequestFactory.typeOf(type)));
	}

	@Override
	public <T> Map<String, T> multiGet(Collection<String> keys, Class<T> type) {
		return this.pool.dispatcher().multi().await(this.requests.<T>multiGet(keys, type));
	}

	@Override
	public <T> Map<String, T> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type) {
		return this.pool.dispatcher().multi().await(this.requests.<T>multiGet(keys, RequestFactory.typeOf(type)));
	}

	@Override
	public void set(String key, Object value) {
		this.pool.dispatcher().await(this.requests.set(key, value));
	}

	@Override
	public void set(String key, Object value, Duration ttl) {
		this.pool.dispatcher().await(this.requests.set(key, value, ttl));
	}

	@Override
	public void multiSet(Map<String, ?> values, @Nullable Duration ttl) {
		this.pool.dispatcher().multi().await(this.requests.multiSet(values, ttl));
	}

	@Override
	public boolean setIfAbsent(String key, Object value, @Nullable Duration ttl) {
		return this.pool.dispatcher().await(this.requests.setIfAbsent(key, value, ttl));
	}

	@Override
	public boolean delete(String key) {
		return this.evictions.await(this.requests.delete(key));
	}

	@Override
	public void evict(String key) {
		TransactionEvictions.evict(this.pool, this.requests, key);
	}

	@Override
	public long multiDelete(Collection<String> keys) {
		return this.evictions.await(this.requests.multiDelete(keys));
	}

	@Override
	public long increment(String key, long delta) {
		return this.pool.dispatcher().await(this.requests.increment(key, delta));
	}

	@Override
	public boolean expire(String key, Duration ttl) {
		return this.pool.dispatcher().await(this.requests.expire(key, ttl));
	}

	@Override
	public <T> @Nullable T getOrLoad(String key, Class<T> type, Duration ttl, Callable<@Nullable T> loader) {
		return load(key, type, ttl, loader);
	}

	@Override
	public <T> @Nullable T getOrLoad(String key, ParameterizedTypeReference<T> type, Duration ttl,
			Callable<@Nullable T> loader) {
		return load(key, RequestFactory.typeOf(type), ttl, loader);
	}

	private <T> @Nullable T load(String key, Type type, Duration ttl, Callable<@Nullable T> loader) {
		return new ReadThroughLoad<T>(this.pool, this.loads, this.requests, key, type, ttl, loader).await();
	}

	@Override
	public Stream<String> scan(String prefix) {
		return KeyScan.stream(this.pool, this.requests, prefix);
	}

	@Override
	public AsyncShardedOperations async() {
		return this.async;
	}

	@Override
	public ShardedOperations fencedBy(Shard shard) {
		return new BlockingOperations(this.pool, this.loads, this.requests.fencedBy(fence(shard)));
	}

	/**
	 * Returns the fence for the ownership of a shard. A node refuses writes with it once
	 * it has seen a higher epoch of that shard.
	 * @throws ShardNotHeldException if the shard was never owned
	 */
	static Fence fence(Shard shard) {
		Assert.notNull(shard, "'shard' must not be null");
		String service = ManagedShard.of(shard).fencedService();
		if (shard.epoch() <= 0) {
			throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
		}
		return new Fence(service + "/" + shard.id(), shard.epoch());
	}

	@Override
	public String nodeFor(String key) {
		return this.pool.topology().owner(this.requests.stored(key)).id();
	}

}
