package dev.sm.internal.cache.spring;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.loading.Evictions;
import dev.sm.internal.cache.loading.Loads;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.FailoverPool;
import dev.sm.internal.cache.pool.KeyScan;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.replication.FailedEvictions;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.concurrent.SharedRuns;
import dev.sm.internal.schema.Sha256;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.QueryTimeoutException;

/**
 * The entries of Spring's caches in one pool. Values are stored just as Spring's own
 * writer stores them, so that instances with either writer can share them. They are not
 * compressed. An entry without a positive TTL gets the pool's default, if there is one.
 * <p>
 * A put or an eviction that fails is {@linkplain FailedEvictions repeated} as a delete.
 */
final class PoolEntries {

	private static final Logger logger = LoggerFactory.getLogger(PoolEntries.class);

	private static final int MAX_JDBC_KEY_BYTES = 2048;

	/** The pattern of a cache without a prefix. It matches the template's keys too. */
	private static final byte[] ALL_KEYS = { '*' };

	/** Keeps the delete of a large page of keys within the pool's timeout. */
	private static final int MAX_KEYS_PER_DELETE = 1_000;

	/**
	 * How long a caller waits for the clearings of other threads. That is enough for two
	 * scans of more than 50 million keys.
	 */
	private static final Duration CLEARING_TIMEOUT = Duration.ofMinutes(5);

	private final Pool pool;

	private final int maxKeyBytes;

	private final Loads loads;

	private final Evictions evictions;

	private final FailedEvictions failedPatterns;

	/**
	 * A clearing scans all keys of all nodes, and its caller may hold a connection. Many
	 * concurrent clearings would slow each other down, and empty the connection pool.
	 */
	private final SharedRuns<ByteBuffer, byte[], Long> clearings = new SharedRuns<>(CLEARING_TIMEOUT,
			(pattern, _) -> clearNow(pattern.array()));

	/**
	 * @param executor repeats the clearing of a cache, which blocks
	 */
	PoolEntries(Pool pool, Executor executor) {
		this.pool = pool;
		this.loads = new Loads(pool);
		this.evictions = new Evictions(pool);
		this.failedPatterns = pool.dispatcher()
			.newFailedEvictions(
					(node, patterns) -> CompletableFuture.runAsync(() -> clearAgain(node, patterns), executor));
		boolean jdbc = pool.settings().nodes().stream().anyMatch((node) -> "jdbc".equals(node.scheme()));
		this.maxKeyBytes = (jdbc ? MAX_JDBC_KEY_BYTES : KeyEncoder.MAX_BYTES) - pool.keys().encode("").length;
	}

	byte @Nullable [] get(byte[] key) {
		return this.pool.dispatcher().await(read(PoolOperation.GET, key)).get(0);
	}

	CompletableFuture<byte @Nullable []> getAsync(byte[] key) {
		return this.pool.dispatcher().async(read(PoolOperation.GET, key)).thenApply((values) -> values.get(0));
	}

	/** Renews the TTL, without waiting. If that fails, the entry only expires earlier. */
	void touch(byte[] key, @Nullable Duration ttl) {
		Duration expiry = positive(ttl);
		if (expiry != null) {
			this.pool.dispatcher()
				.async(request(PoolOperation.EXPIRE, key, (stored) -> new NodeCommand.Expire(stored, expiry, null)));
		}
	}

	/**
	 * Reads a value. If it is missing, loads it or shares the load of another caller.
	 * @param onRead receives what the read has found
	 */
	byte[] getOrLoad(byte[] key, @Nullable Duration ttl, boolean timeToIdle, Consumer<byte @Nullable []> onRead,
			Supplier<byte[]> loader) {
		return Objects
			.requireNonNull(this.loads.getOrLoad(this.pool.requests(), this.pool.keys().encode(shortened(key)),
					new Loads.Expiry(expiry(ttl), timeToIdle), onRead, () -> checked(key, loader.get())));
	}

	void put(byte[] key, byte[] value, @Nullable Duration ttl) {
		change(key, () -> this.pool.dispatcher().await(write(key, value, ttl)));
	}

	CompletableFuture<Boolean> putAsync(byte[] key, byte[] value, @Nullable Duration ttl) {
		return changeAsync(key, () -> this.pool.dispatcher().async(write(key, value, ttl)));
	}

	/** Returns the present value, or {@code null} if the given one was stored. */
	byte @Nullable [] putIfAbsent(byte[] key, byte[] value, @Nullable Duration ttl) {
		// Replicas could disagree on whether the key is absent. So a replicated pool
		// reads and then writes, which Spring's contract allows.
		boolean atomic = this.pool.dispatcher().replicas() == null;
		// The operation is GET_OR_LOAD, because a failover pool serves that, but does not
		// serve SET_IF_ABSENT.
		if (atomic && this.pool.dispatcher()
			.await(request(PoolOperation.GET_OR_LOAD, key,
					(stored) -> new NodeCommand.PutIfAbsent(new KeyValue(stored, checked(key, value)), expiry(ttl),
							null)))) {
			return null;
		}
		byte[] present = this.pool.dispatcher().await(read(PoolOperation.GET_OR_LOAD, key)).get(0);
		if (present == null) {
			put(key, value, ttl);
		}
		return present;
	}

	boolean evict(byte[] key) {
		return change(key, () -> this.evictions.await(delete(key)));
	}

	CompletableFuture<Boolean> evictAsync(byte[] key) {
		return changeAsync(key, () -> this.evictions.async(delete(key)));
	}

	/**
	 * Changes an entry, and evicts it later if the change fails.
	 * <p>
	 * Guarantee C6: a node that has missed a put or an eviction would otherwise serve the
	 * stale entry once it responds again.
	 */
	private <T> T change(byte[] key, Supplier<T> change) {
		try {
			return change.get();
		}
		catch (RuntimeException ex) {
			evictLater(key);
			throw ex;
		}
	}

	private CompletableFuture<Boolean> changeAsync(byte[] key, Supplier<CompletableFuture<Boolean>> change) {
		return change(key, change).whenComplete((changed, failure) -> {
			if (failure != null) {
				evictLater(key);
			}
		});
	}

	private void evictLater(byte[] key) {
		this.evictions.retryLater(this.pool.keys().encode(shortened(key)));
	}

	/** Removes the entries that match a pattern, and returns their number. */
	long clear(byte[] pattern) {
		if (Arrays.equals(pattern, ALL_KEYS) && !this.pool.settings().scansOnlyOwnKeys()) {
			throw new InvalidDataAccessApiUsageException("Clearing this cache would delete every key in Redis, because "
					+ "neither the cache nor its pool '" + this.pool.settings().name() + "' has a key prefix. "
					+ "Give one of them a prefix, or set the pool's 'owns-all-keys'");
		}
		return this.clearings.run(ByteBuffer.wrap(pattern), pattern)
			.orElseThrow(() -> new QueryTimeoutException(
					"A cache in pool '" + this.pool.name() + "' has not been cleared within "
							+ CLEARING_TIMEOUT.toMinutes() + " minutes. The clearing continues"));
	}

	private long clearNow(byte[] pattern) {
		Clearing clearing = new Clearing(pattern);
		try {
			clearing.run();
		}
		finally {
			clearing.repeatWhereMissed();
		}
		return clearing.removedOrThrow();
	}

	/**
	 * Clears caches again for a node that has missed that. All nodes are scanned, because
	 * a migration may have moved its keys. So the node must answer a ping first, or each
	 * attempt would empty the caches on the others.
	 */
	private void clearAgain(PoolNode node, List<byte[]> patterns) {
		this.pool.dispatcher()
			.await(SingleKeyRequest.to(PoolOperation.PING, node, new NodeCommand.Ping(), null, Function.identity()));
		for (byte[] pattern : patterns) {
			Clearing clearing = new Clearing(pattern);
			clearing.run();
			DataAccessException failure = clearing.unavailable.get(node);
			if (failure != null) {
				throw failure;
			}
		}
	}

	private SingleKeyRequest<List<byte @Nullable []>, List<byte @Nullable []>> read(PoolOperation operation,
			byte[] key) {
		return request(operation, key, NodeCommand.Get::of);
	}

	private SingleKeyRequest<Boolean, Boolean> write(byte[] key, byte[] value, @Nullable Duration ttl) {
		return request(PoolOperation.SET, key,
				(stored) -> new NodeCommand.Put(List.of(new KeyValue(stored, checked(key, value))), expiry(ttl), null));
	}

	private SingleKeyRequest<Long, Boolean> delete(byte[] key) {
		byte[] stored = this.pool.keys().encode(shortened(key));
		return this.pool.requests()
			.request(PoolOperation.DELETE, Utf8.text(key), stored, new NodeCommand.Delete(List.of(stored), null),
					(existed) -> existed > 0);
	}

	private <R> SingleKeyRequest<R, R> request(PoolOperation operation, byte[] key,
			Function<byte[], NodeCommand<R>> command) {
		return this.pool.requests().request(operation, shortened(key), command);
	}

	private byte[] checked(byte[] key, byte[] value) {
		return this.pool.settings().values().checkSize(Utf8.text(key), value);
	}

	/**
	 * Shortens a key that is too long for a node, since Spring's keys have no limit. The
	 * result keeps the start, so that patterns still match it, and ends with a digest of
	 * the whole key.
	 */
	private byte[] shortened(byte[] key) {
		if (key.length <= this.maxKeyBytes) {
			return key;
		}
		byte[] digest = Utf8.bytes(Sha256.of(key));
		return ByteArrays.concat(Arrays.copyOf(key, this.maxKeyBytes - digest.length), digest);
	}

	/** Returns the TTL to store an entry with, or {@code null} if it does not expire. */
	private @Nullable Duration expiry(@Nullable Duration ttl) {
		return (positive(ttl) != null) ? ttl : this.pool.settings().defaultTtl();
	}

	private static @Nullable Duration positive(@Nullable Duration ttl) {
		return (ttl == null || ttl.isZero() || ttl.isNegative()) ? null : ttl;
	}

	/**
	 * One removal of the entries that match a pattern. It goes on after a node has
	 * failed, or else the other nodes would keep serving their old entries.
	 */
	private final class Clearing {

		private final Pool pool = PoolEntries.this.pool;

		private final byte[] pattern;

		/** The nodes that could not be scanned. */
		private final Map<PoolNode, DataAccessException> unavailable = new LinkedHashMap<>();

		private @Nullable DataAccessException failedDelete;

		private long removed;

		Clearing(byte[] pattern) {
			this.pattern = pattern;
		}

		void run() {
			// Cancel the loads first. A load that ends before this scan finds it has
			// stored its value by then, so the second scan finds the value.
			remove(KeyScan.loading(this.pool, this.pattern), PoolEntries.this.evictions::await);
			remove(KeyScan.matching(this.pool, this.pattern), this.pool.dispatcher().multi()::await);
			// While a node is down, its keys would fail without the failover pool.
			FailoverPool failover = this.pool.dispatcher().failover();
			if (failover != null && this.unavailable.isEmpty()) {
				failover.onCleared();
			}
		}

		private void remove(KeyScan scan, ToLongFunction<MultiRequest<Long, Long>> delete) {
			while (!scan.isDone()) {
				List<byte[]> page = scan.readAvailable(this.unavailable);
				for (int from = 0; from < page.size(); from += MAX_KEYS_PER_DELETE) {
					List<byte[]> keys = page.subList(from, Math.min(from + MAX_KEYS_PER_DELETE, page.size()));
					try {
						this.removed += delete.applyAsLong(this.pool.requests().multiDeleteRaw(keys));
					}
					catch (DataAccessException ex) {
						if (isRepeatable()) {
							keys.forEach(PoolEntries.this::evictLater);
						}
						this.failedDelete = ex;
					}
				}
			}
		}

		private boolean isRepeatable() {
			return !Arrays.equals(this.pattern, ALL_KEYS);
		}

		void repeatWhereMissed() {
			if (isRepeatable()) {
				this.unavailable.keySet().forEach((node) -> PoolEntries.this.failedPatterns.add(node, this.pattern));
			}
			else if (!this.unavailable.isEmpty() || this.failedDelete != null) {
				logger.error("A node of pool '{}' has missed the clearing of a cache without a key prefix, which is not"
						+ " repeated. Clear that cache when all nodes are back", this.pool.name());
			}
		}

		long removedOrThrow() {
			Replicas replicas = this.pool.dispatcher().replicas();
			int dispensable = (replicas != null) ? replicas.all().size() - replicas.missesNeeded() : 0;
			if (this.unavailable.size() > dispensable) {
				throw this.unavailable.values().iterator().next();
			}
			if (this.failedDelete != null) {
				throw this.failedDelete;
			}
			return this.removed;
		}

	}

}
