package dev.sm.internal.cache.command;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.TimeToLive;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.Assert;

/**
 * Builds the request for each operation of a pool, for blocking and asynchronous callers
 * alike. It validates the arguments, and encodes keys and values. Immutable.
 */
public final class RequestFactory {

	private final String pool;

	private final KeyEncoder keys;

	private final ValueSerializer values;

	private final @Nullable Duration defaultTtl;

	/** The ownership under which the requests are sent, or {@code null}. */
	private final @Nullable Fence fence;

	public RequestFactory(String pool, KeyEncoder keys, ValueSerializer values, @Nullable Duration defaultTtl,
			@Nullable Fence fence) {
		this.pool = pool;
		this.keys = keys;
		this.values = values;
		this.defaultTtl = defaultTtl;
		this.fence = fence;
	}

	public ValueSerializer values() {
		return this.values;
	}

	public @Nullable Fence fence() {
		return this.fence;
	}

	public RequestFactory fencedBy(Fence fence) {
		return new RequestFactory(this.pool, this.keys, this.values, this.defaultTtl, fence);
	}

	public <T> SingleKeyRequest<List<byte @Nullable []>, @Nullable T> get(String key, Type type) {
		checkType(type);
		byte[] stored = this.keys.encode(key);
		return request(PoolOperation.GET, key, stored, NodeCommand.Get.of(stored), (response) -> {
			byte[] bytes = response.get(0);
			return (bytes != null) ? this.values.decode(key, bytes, type) : null;
		});
	}

	public SingleKeyRequest<Boolean, @Nullable Void> set(String key, Object value) {
		return put(key, value, this.defaultTtl);
	}

	public SingleKeyRequest<Boolean, @Nullable Void> set(String key, Object value, Duration ttl) {
		return put(key, value, checkedTtl(ttl));
	}

	private SingleKeyRequest<Boolean, @Nullable Void> put(String key, Object value, @Nullable Duration ttl) {
		byte[] stored = this.keys.encode(key);
		KeyValue entry = new KeyValue(stored, this.values.encode(key, value));
		return request(PoolOperation.SET, key, stored, new NodeCommand.Put(List.of(entry), ttl, this.fence),
				(response) -> null);
	}

	public SingleKeyRequest<Boolean, Boolean> setIfAbsent(String key, Object value, @Nullable Duration ttl) {
		byte[] stored = this.keys.encode(key);
		KeyValue entry = new KeyValue(stored, this.values.encode(key, value));
		return request(PoolOperation.SET_IF_ABSENT, key, stored,
				new NodeCommand.PutIfAbsent(entry, ttlOrDefault(ttl), this.fence), Function.identity());
	}

	public SingleKeyRequest<Long, Boolean> delete(String key) {
		byte[] stored = this.keys.encode(key);
		return request(PoolOperation.DELETE, key, stored, new NodeCommand.Delete(List.of(stored), this.fence),
				(existed) -> existed > 0);
	}

	public SingleKeyRequest<Long, Long> increment(String key, long delta) {
		byte[] stored = this.keys.encode(key);
		return request(PoolOperation.INCREMENT, key, stored,
				new NodeCommand.Increment(stored, delta, this.defaultTtl, this.fence), Function.identity());
	}

	public SingleKeyRequest<Boolean, Boolean> expire(String key, Duration ttl) {
		byte[] stored = this.keys.encode(key);
		return request(PoolOperation.EXPIRE, key, stored, new NodeCommand.Expire(stored, checkedTtl(ttl), this.fence),
				Function.identity());
	}

	public <T> MultiRequest<List<byte @Nullable []>, Map<String, T>> multiGet(Collection<String> keys, Type type) {
		checkType(type);
		List<String> all = checkedKeys(keys);
		return multi(PoolOperation.MULTI_GET, all, (group) -> new NodeCommand.Get(group.stored()),
				(responses) -> MultiResponses.values(this.pool, all, responses,
						(key, bytes) -> this.values.<T>decode(key, bytes, type)));
	}

	public MultiRequest<Boolean, @Nullable Void> multiSet(Map<String, ?> entries, @Nullable Duration ttl) {
		Assert.notNull(entries, "'values' must not be null");
		Duration effectiveTtl = ttlOrDefault(ttl);
		List<byte[]> encoded = new ArrayList<>(entries.size());
		entries.forEach((key, value) -> encoded.add(this.values.encode(String.valueOf(key), value)));
		return multi(PoolOperation.MULTI_SET, new ArrayList<>(entries.keySet()),
				(group) -> new NodeCommand.Put(entries(group, encoded), effectiveTtl, this.fence), (responses) -> {
					MultiResponses.check(PoolOperation.MULTI_SET, this.pool, responses);
					return null;
				});
	}

	public MultiRequest<Long, Long> multiDelete(Collection<String> keys) {
		List<String> distinct = new ArrayList<>(new LinkedHashSet<>(checkedKeys(keys)));
		return multiDelete(distinct, distinct.stream().map(this.keys::encode).toList(), this.fence);
	}

	public MultiRequest<Long, Long> multiDeleteRaw(List<byte[]> keys) {
		return multiDelete(keys.stream().map(Utf8::text).toList(), keys.stream().map(this.keys::encode).toList(),
				this.fence);
	}

	public MultiRequest<Long, Long> multiDelete(List<String> keys, List<byte[]> stored, @Nullable Fence fence) {
		return new MultiRequest<>(PoolOperation.MULTI_DELETE, keys, stored,
				(group) -> new NodeCommand.Delete(group.stored(), fence), fence, (responses) -> {
					MultiResponses.check(PoolOperation.MULTI_DELETE, this.pool, responses);
					return MultiResponses.sum(responses);
				});
	}

	public byte[] stored(String key) {
		return this.keys.encode(key);
	}

	public static void checkType(@Nullable Type type) {
		Assert.notNull(type, "'type' must not be null");
	}

	public static Type typeOf(@Nullable ParameterizedTypeReference<?> type) {
		Assert.notNull(type, "'type' must not be null");
		return type.getType();
	}

	public static Duration checkedTtl(@Nullable Duration ttl) {
		Assert.notNull(ttl, "'ttl' must not be null");
		if (ttl.compareTo(TimeToLive.MAX) > 0 || ttl.toMillis() < 1) {
			throw new IllegalArgumentException(
					"'ttl' must be between 1ms and " + TimeToLive.MAX.toDays() + " days (was " + ttl + ")");
		}
		return ttl;
	}

	private @Nullable Duration ttlOrDefault(@Nullable Duration ttl) {
		return (ttl != null) ? checkedTtl(ttl) : this.defaultTtl;
	}

	public <R, T> SingleKeyRequest<R, T> request(PoolOperation operation, String key, byte[] stored,
			NodeCommand<R> command, Function<R, T> converter) {
		return new SingleKeyRequest<>(operation, key, stored, null, command, this.fence, converter);
	}

	/**
	 * Creates a request for a binary key.
	 * @param command creates the command from the key as nodes store it
	 */
	public <R> SingleKeyRequest<R, R> request(PoolOperation operation, byte[] key,
			Function<byte[], NodeCommand<R>> command) {
		byte[] stored = this.keys.encode(key);
		return request(operation, Utf8.text(key), stored, command.apply(stored), Function.identity());
	}

	private <R, T> MultiRequest<R, T> multi(PoolOperation operation, List<String> all,
			Function<KeyGroup, NodeCommand<R>> command, Function<List<NodeResponse<R>>, T> merge) {
		List<byte[]> stored = new ArrayList<>(all.size());
		all.forEach((key) -> stored.add(this.keys.encode(key)));
		return new MultiRequest<>(operation, all, stored, command, this.fence, merge);
	}

	private static List<KeyValue> entries(KeyGroup group, List<byte[]> values) {
		List<KeyValue> entries = new ArrayList<>(group.stored().size());
		for (int i = 0; i < group.stored().size(); i++) {
			entries.add(new KeyValue(group.stored().get(i), values.get(group.positions().get(i))));
		}
		return entries;
	}

	public static List<String> checkedKeys(@Nullable Collection<String> keys) {
		Assert.notNull(keys, "'keys' must not be null");
		return new ArrayList<>(keys);
	}

}
