package dev.sm.internal.cache.loading;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.command.Request;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;

/**
 * Factory of the requests that a load sends to the key's node. A lease and the metadata
 * have keys of their own on the same node. They are placed like the key that they belong
 * to, and each moves on its own in a migration.
 */
final class LoadRequests {

	/**
	 * The content of a lease while it is remembered that the loader returned no value.
	 */
	private static final byte[] NOTHING = { '-' };

	private final RequestFactory requests;

	private final String key;

	private final byte[] stored;

	private final byte[] lease;

	private final byte[] metadata;

	private final String token;

	/**
	 * Creates requests for one load.
	 * @param token the unique id of the load, without spaces
	 */
	LoadRequests(RequestFactory requests, String key, String token) {
		this.requests = requests;
		this.key = key;
		this.stored = requests.stored(key);
		this.lease = beside(ReservedKeys.LEASE, this.stored);
		this.metadata = beside(ReservedKeys.LOADED, this.stored);
		this.token = token;
	}

	private static byte[] beside(String prefix, byte[] key) {
		byte[] start = prefix.getBytes(StandardCharsets.US_ASCII);
		byte[] all = new byte[start.length + key.length];
		System.arraycopy(start, 0, all, 0, start.length);
		System.arraycopy(key, 0, all, start.length, key.length);
		return all;
	}

	Request<List<byte @Nullable []>, byte @Nullable []> read() {
		return request(NodeCommand.Get.of(this.stored), (response) -> response.get(0));
	}

	Request<ValueWithTtl, ValueWithTtl> readWithTtl() {
		return request(new NodeCommand.GetWithTtl(this.stored), Function.identity());
	}

	Request<List<byte @Nullable []>, @Nullable LoadMetadata> metadata() {
		return request(NodeCommand.Get.of(this.metadata), (response) -> LoadMetadata.parse(response.get(0)));
	}

	Request<Boolean, Boolean> writeMetadata(byte[] value, long took, Duration stale, Duration ttl) {
		LoadMetadata written = LoadMetadata.of(value, took, stale, this.token);
		return request(
				new NodeCommand.Put(List.of(new KeyValue(this.metadata, written.format())), ttl, this.requests.fence()),
				Function.identity());
	}

	private byte[] holder() {
		return this.token.getBytes(StandardCharsets.UTF_8);
	}

	/** Acquires the lease if it is free. */
	Request<Boolean, Boolean> claim(Duration ttl) {
		return request(new NodeCommand.PutIfAbsent(new KeyValue(this.lease, holder()), ttl, this.requests.fence()),
				Function.identity());
	}

	/** Whether it is remembered that the loader returned no value. */
	Request<List<byte @Nullable []>, Boolean> nothing() {
		return request(NodeCommand.Get.of(this.lease), (response) -> {
			byte[] holder = response.get(0);
			return holder != null && holder.length == 1 && holder[0] == NOTHING[0];
		});
	}

	/** Releases the lease if this load still holds it. */
	Request<Boolean, Boolean> release() {
		return request(new NodeCommand.Replace(this.lease, holder(), null, null, this.requests.fence()),
				Function.identity());
	}

	/**
	 * Remembers that the loader returned no value, if this load still holds the lease.
	 */
	Request<Boolean, Boolean> remember(Duration ttl) {
		return request(new NodeCommand.Replace(this.lease, holder(), NOTHING, ttl, this.requests.fence()),
				Function.identity());
	}

	Request<Boolean, Boolean> writeIfAbsent(byte[] value, Duration ttl) {
		return request(new NodeCommand.PutIfAbsent(new KeyValue(this.stored, value), ttl, this.requests.fence()),
				Function.identity());
	}

	/** Removes a value that cannot be decoded, if it is still there. */
	Request<Boolean, Boolean> remove(byte[] seen) {
		return request(new NodeCommand.Replace(this.stored, seen, null, null, this.requests.fence()),
				Function.identity());
	}

	/** Replaces the value that was read, or removes it if there is no new one. */
	Request<Boolean, Boolean> replace(byte[] seen, byte @Nullable [] value, Duration ttl) {
		return request(
				new NodeCommand.Replace(this.stored, seen, value, (value != null) ? ttl : null, this.requests.fence()),
				Function.identity());
	}

	private <R, T extends @Nullable Object> Request<R, T> request(NodeCommand<R> command, Function<R, T> converter) {
		return this.requests.request(Operation.GET_OR_LOAD, this.key, this.stored, command, converter);
	}

}
