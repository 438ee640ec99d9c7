package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.KeyGroup;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.NodeResponse;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.replication.FailedEvictions;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Deletes keys, and cancels their loads on all instances. Otherwise a loader that has
 * read old data before the delete could store it afterwards.
 * <p>
 * The {@linkplain Lease leases} are read together with the delete, so without a load this
 * takes one round trip. If a key has a lease, the eviction first makes sure that the load
 * can no longer store a value. Then it deletes the key again if it may hold the loaded
 * value. Thread-safe.
 */
public final class Evictions {

	private final Pool pool;

	public Evictions(Pool pool) {
		this.pool = pool;
	}

	public <T> T await(SingleKeyRequest<Long, T> delete) {
		return await(delete::describe, () -> async(delete));
	}

	public long await(MultiRequest<Long, Long> delete) {
		return await(delete.operation()::label, () -> async(delete));
	}

	private <T> T await(Supplier<String> what, Supplier<CompletableFuture<T>> eviction) {
		NodeExceptionTranslator.checkMayWait(what);
		CompletableFuture<T> result = eviction.get();
		try {
			return result.get();
		}
		catch (ExecutionException ex) {
			return Futures.join(result);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new DataAccessResourceFailureException(
					what.get() + " in pool '" + this.pool.name() + "' was interrupted; it may have been executed");
		}
	}

	public <T> CompletableFuture<T> async(SingleKeyRequest<Long, T> delete) {
		return evict(List.of(Objects.requireNonNull(delete.key())),
				List.of(Objects.requireNonNull(delete.routingKey())), delete.fence(),
				() -> this.pool.dispatcher().async(delete));
	}

	public CompletableFuture<Long> async(MultiRequest<Long, Long> delete) {
		return evict(delete.keys(), delete.stored(), delete.fence(),
				() -> this.pool.dispatcher().multi().async(delete));
	}

	/**
	 * Retries a failed eviction until the key's node responds. The retry goes through the
	 * pool. A delete on the node alone would miss a key that a migration has moved, and
	 * would not cancel a load.
	 */
	public void retryLater(byte[] stored) {
		FailedEvictions failed = this.pool.dispatcher()
			.failedKeys((node, keys) -> async(this.pool.requests().multiDelete(texts(keys), keys, null)));
		Topology topology = this.pool.topology();
		List<PoolNode> nodes = (this.pool.dispatcher().replicas() != null) ? topology.owners()
				: List.of(topology.owner(stored));
		nodes.forEach((node) -> failed.add(node, stored));
	}

	private <T> CompletableFuture<T> evict(List<String> keys, List<byte[]> stored, @Nullable Fence fence,
			Supplier<CompletableFuture<T>> delete) {
		CompletableFuture<List<NodeResponse<List<byte @Nullable []>>>> leases = this.pool.dispatcher()
			.multi()
			.async(new MultiRequest<>(PoolOperation.READ_LEASE, keys, stored, Evictions::readLeases, fence,
					Function.identity()));
		CompletableFuture<T> deleted = delete.get();
		// Cancelling may delete the keys a second time. It waits for the first delete,
		// which could otherwise report that the keys did not exist.
		CompletableFuture<?> cancelled = deleted.handle((result, failure) -> true)
			.thenCompose((ended) -> leases)
			.thenCompose((responses) -> Futures.each(responses, (found) -> cancel(found, fence)));
		// Wait for both. If both fail, report the failure of the delete, which tells the
		// caller more.
		return Futures.map(cancelled.handle((done, failure) -> true)
			.thenCompose((ended) -> deleted)
			.thenCompose((result) -> cancelled.thenApply((done) -> result)), Function.identity());
	}

	private static NodeCommand<List<byte @Nullable []>> readLeases(KeyGroup group) {
		return new NodeCommand.Get(group.stored().stream().map(Lease::nameOf).toList());
	}

	private CompletableFuture<?> cancel(NodeResponse<List<byte @Nullable []>> found, @Nullable Fence fence) {
		List<byte @Nullable []> leases = found.response();
		if (leases == null) {
			// The leases could not be read. In a replicated pool, a delete must survive
			// the failure of their node. Loads need that node to store a value, too.
			return (this.pool.dispatcher().replicas() != null) ? CompletableFuture.completedFuture(true)
					: CompletableFuture.failedFuture(Objects.requireNonNull(found.failure()));
		}
		Map<ByteBuffer, String> checksums = new ConcurrentHashMap<>();
		List<CompletableFuture<?>> cancelled = new ArrayList<>();
		for (int i = 0; i < leases.size(); i++) {
			byte[] content = leases.get(i);
			if (content != null) {
				byte[] key = found.group().stored().get(i);
				cancelled.add(new Lease(this.pool, key, fence).cancel(content)
					.thenAccept((checksum) -> checksums.put(ByteBuffer.wrap(key), checksum)));
			}
		}
		return Futures.all(cancelled)
			.thenCompose((done) -> findLoaded(checksums, fence))
			.thenCompose((loaded) -> loaded.isEmpty() ? CompletableFuture.completedFuture(0L)
					: this.pool.dispatcher()
						.multi()
						.async(this.pool.requests().multiDelete(texts(loaded), loaded, fence)));
	}

	/**
	 * Returns the keys that may still hold a loaded value. Keys that have been written
	 * with another value since are left out, so that this write is not lost.
	 */
	private CompletableFuture<List<byte[]>> findLoaded(Map<ByteBuffer, String> checksums, @Nullable Fence fence) {
		checksums.values().removeIf(Lease.NO_VALUE::equals);
		List<byte[]> keys = checksums.keySet().stream().map(ByteBuffer::array).toList();
		// With replicas, all these keys are deleted again, because the value on one node
		// says nothing about the others.
		if (keys.isEmpty() || this.pool.dispatcher().replicas() != null) {
			return CompletableFuture.completedFuture(keys);
		}
		return this.pool.dispatcher()
			.multi()
			.async(new MultiRequest<List<byte @Nullable []>, List<byte[]>>(PoolOperation.READ_LEASE, texts(keys), keys,
					(group) -> new NodeCommand.Get(group.stored()), fence,
					(responses) -> responses.stream().flatMap((found) -> loaded(found, checksums)).toList()));
	}

	private static Stream<byte[]> loaded(NodeResponse<List<byte @Nullable []>> found,
			Map<ByteBuffer, String> checksums) {
		List<byte[]> keys = found.group().stored();
		List<byte @Nullable []> values = found.response();
		if (values == null) {
			return keys.stream();
		}
		return IntStream.range(0, keys.size()).filter((i) -> {
			byte[] value = values.get(i);
			String checksum = checksums.get(ByteBuffer.wrap(keys.get(i)));
			return Lease.ANY_VALUE.equals(checksum) || (value != null && Lease.checksumOf(value).equals(checksum));
		}).mapToObj(keys::get);
	}

	private List<String> texts(List<byte[]> stored) {
		return stored.stream().map(this.pool.keys()::original).toList();
	}

}
