package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.cache.NodeCallback;
import dev.sm.cache.ShardedOperations;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.loading.ReadThroughLoad;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.ownership.document.EncodedId;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Implementation of the blocking operations, which a router assigns to pools.
 */
public class BlockingOperations implements ShardedOperations {

	private final OperationRouter router;

	private final AsyncOperations async;

	BlockingOperations(OperationRouter router) {
		this.router = router;
		this.async = new AsyncOperations(router);
	}

	@Override
	public <T> @Nullable T get(String key, Class<T> type) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().<T>get(key, type));
	}

	@Override
	public <T> @Nullable T get(String key, ParameterizedTypeReference<T> type) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().<T>get(key, RequestFactory.typeOf(type)));
	}

	@Override
	public <T> Map<String, T> multiGet(Collection<String> keys, Class<T> type) {
		return this.router.<T>get(keys, type).await();
	}

	@Override
	public <T> Map<String, T> multiGet(Collection<String> keys, ParameterizedTypeReference<T> type) {
		return this.router.<T>get(keys, RequestFactory.typeOf(type)).await();
	}

	@Override
	public void set(String key, Object value) {
		Target target = this.router.of(key);
		target.pool().runner().await(target.requests().set(key, value));
	}

	@Override
	public void set(String key, Object value, Duration ttl) {
		Target target = this.router.of(key);
		target.pool().runner().await(target.requests().set(key, value, ttl));
	}

	@Override
	public void multiSet(Map<String, ?> values, @Nullable Duration ttl) {
		this.router.set(values, ttl).await();
	}

	@Override
	public boolean setIfAbsent(String key, Object value, @Nullable Duration ttl) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().setIfAbsent(key, value, ttl));
	}

	@Override
	public boolean delete(String key) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().delete(key));
	}

	@Override
	public long multiDelete(Collection<String> keys) {
		return this.router.delete(keys).await();
	}

	@Override
	public long increment(String key, long delta) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().increment(key, delta));
	}

	@Override
	public boolean expire(String key, Duration ttl) {
		Target target = this.router.of(key);
		return target.pool().runner().await(target.requests().expire(key, ttl));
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
		Target target = this.router.of(key);
		return new ReadThroughLoad<T>(target.pool(), target.requests(), key, type, ttl, loader).await();
	}

	@Override
	public Stream<String> scan(String prefix) {
		return this.router.scan(prefix);
	}

	@Override
	public <T> T execute(String key, NodeCallback<T> callback) {
		if (callback == null) {
			throw new IllegalArgumentException("'callback' must not be null");
		}
		Target target = this.router.of(key);
		Pool pool = target.pool();
		byte[] stored = target.requests().stored(key);
		if (pool.runner().replicas() != null) {
			throw new InvalidDataAccessApiUsageException(
					"execute is not supported in pool '" + pool.name() + "', which is replicated; use a sharded pool");
		}
		return new NodeCallbackExecutor(pool, key, stored, target.requests()).run((node) -> callback
			.doInNode(pool.settings().keyPrefix().concat(key), node.storage().nativeOperations()));
	}

	@Override
	public AsyncShardedOperations async() {
		return this.async;
	}

	@Override
	public ShardedOperations fencedBy(Shard shard) {
		return new BlockingOperations(this.router.fencedBy(fence(shard)));
	}

	/**
	 * Returns the ownership whose epoch nodes must know first.
	 * @throws ShardNotHeldException if the shard was never owned
	 */
	static Fence fence(Shard shard) {
		if (shard == null) {
			throw new IllegalArgumentException("'shard' must not be null");
		}
		if (shard.epoch() <= 0) {
			throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
		}
		return new Fence(shard.service() + "/" + EncodedId.encode(shard.id()), shard.epoch());
	}

	@Override
	public String nodeFor(String key) {
		RequestFactory requests = this.router.of(key).requests();
		return requests.owner(requests.stored(key)).id();
	}

}
