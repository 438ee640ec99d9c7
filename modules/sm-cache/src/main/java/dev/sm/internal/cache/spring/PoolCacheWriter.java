package dev.sm.internal.cache.spring;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.storage.ResponseThread;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.cache.CacheStatistics;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ClassUtils;

/**
 * Writer that keeps the entries of Spring's {@code RedisCacheManager} in pools. A write
 * waits for the node, except on an event loop. Thread-safe.
 */
public final class PoolCacheWriter implements RedisCacheWriter {

	private static final Logger logger = LoggerFactory.getLogger(PoolCacheWriter.class);

	/**
	 * The types of thread that must never block. Writes can arrive on them, because
	 * Spring caches the result of a future on whichever thread completes it.
	 */
	private static final List<Class<?>> EVENT_LOOPS = Stream
		.of(ResponseThread.class.getName(), "io.netty.util.concurrent.FastThreadLocalThread",
				"reactor.core.scheduler.NonBlocking")
		.filter((name) -> ClassUtils.isPresent(name, PoolCacheWriter.class.getClassLoader()))
		.<Class<?>>map((name) -> ClassUtils.resolveClassName(name, PoolCacheWriter.class.getClassLoader()))
		.toList();

	private final Function<String, PoolEntries> entries;

	private final CacheStatisticsCollector statistics;

	private final ThrottledLogger refusals = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final Executor executor;

	/**
	 * @param pools returns the pool for the name of a cache, at each use
	 */
	public PoolCacheWriter(Function<String, Pool> pools) {
		this.statistics = CacheStatisticsCollector.none();
		// Idle threads end after a second, so the executor need not be closed. A new
		// thread inherits the inheritable thread-locals of its creator, as the threads of
		// handlers do.
		this.executor = Threads.cachedPool(Threads.threadPerTask("sm-cache-", false)::createThread,
				Duration.ofSeconds(1));
		Map<String, PoolEntries> byPool = new ConcurrentHashMap<>();
		this.entries = (name) -> {
			Pool pool = pools.apply(name);
			return byPool.computeIfAbsent(pool.name(), (poolName) -> new PoolEntries(pool, this.executor));
		};
	}

	private PoolCacheWriter(PoolCacheWriter original, CacheStatisticsCollector statistics) {
		this.entries = original.entries;
		this.statistics = statistics;
		this.executor = original.executor;
	}

	@Override
	public byte @Nullable [] get(String name, byte[] key) {
		return get(name, key, null);
	}

	@Override
	public byte @Nullable [] get(String name, byte[] key, @Nullable Duration ttl) {
		return afterRead(name, key, ttl, entries(name).get(key));
	}

	@Override
	public byte[] get(String name, byte[] key, Supplier<byte[]> valueLoader, @Nullable Duration ttl,
			boolean timeToIdleEnabled) {
		Duration idle = timeToIdleEnabled ? ttl : null;
		return entries(name).getOrLoad(key, ttl, timeToIdleEnabled, (found) -> afterRead(name, key, idle, found),
				() -> {
					byte[] loaded = valueLoader.get();
					this.statistics.incPuts(name);
					return loaded;
				});
	}

	@Override
	public boolean supportsAsyncRetrieve() {
		return true;
	}

	@Override
	public CompletableFuture<byte[]> retrieve(String name, byte[] key, @Nullable Duration ttl) {
		return forCaller(entries(name).getAsync(key).thenApply((found) -> afterRead(name, key, ttl, found)));
	}

	private byte @Nullable [] afterRead(String name, byte[] key, @Nullable Duration idle, byte @Nullable [] found) {
		this.statistics.incGets(name);
		if (found == null) {
			this.statistics.incMisses(name);
			return null;
		}
		this.statistics.incHits(name);
		entries(name).touch(key, idle);
		return found;
	}

	@Override
	public void put(String name, byte[] key, byte[] value, @Nullable Duration ttl) {
		if (onEventLoop()) {
			logFailure(name, store(name, key, value, ttl));
			return;
		}
		tolerateOutage(() -> {
			entries(name).put(key, value, ttl);
			this.statistics.incPuts(name);
		});
	}

	@Override
	public CompletableFuture<Void> store(String name, byte[] key, byte[] value, @Nullable Duration ttl) {
		return forCaller(entries(name).putAsync(key, value, ttl).thenRun(() -> this.statistics.incPuts(name)));
	}

	@Override
	public byte @Nullable [] putIfAbsent(String name, byte[] key, byte[] value, @Nullable Duration ttl) {
		byte[] present = entries(name).putIfAbsent(key, value, ttl);
		if (present == null) {
			this.statistics.incPuts(name);
		}
		return present;
	}

	@Override
	public void evict(String name, byte[] key) {
		if (onEventLoop()) {
			logFailure(name, entries(name).evictAsync(key).thenRun(() -> this.statistics.incDeletes(name)));
			return;
		}
		tolerateOutage(() -> evictIfPresent(name, key));
	}

	@Override
	public boolean evictIfPresent(String name, byte[] key) {
		boolean present = entries(name).evict(key);
		this.statistics.incDeletes(name);
		return present;
	}

	@Override
	public void clear(String name, byte[] pattern) {
		if (onEventLoop()) {
			logFailure(name, CompletableFuture.runAsync(() -> invalidate(name, pattern), this.executor));
			return;
		}
		tolerateOutage(() -> invalidate(name, pattern));
	}

	@Override
	public boolean invalidate(String name, byte[] pattern) {
		long removed = entries(name).clear(withLiteralName(name, pattern));
		this.statistics.incDeletesBy(name, (int) Math.min(removed, Integer.MAX_VALUE));
		return removed > 0;
	}

	/**
	 * Escapes the cache's name in a pattern. Spring does not, so clearing a cache named
	 * {@code a[1]} would clear {@code a1}.
	 */
	private static byte[] withLiteralName(String name, byte[] pattern) {
		String prefix = new String((name + "::").getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
		return new String(pattern, StandardCharsets.ISO_8859_1)
			.replace(prefix, prefix.replaceAll("[*?\\[\\\\]", "\\\\$0"))
			.getBytes(StandardCharsets.ISO_8859_1);
	}

	@Override
	public CacheStatistics getCacheStatistics(String name) {
		return this.statistics.getCacheStatistics(name);
	}

	@Override
	public void clearStatistics(String name) {
		this.statistics.reset(name);
	}

	@Override
	public RedisCacheWriter withStatisticsCollector(CacheStatisticsCollector statistics) {
		return new PoolCacheWriter(this, statistics);
	}

	private PoolEntries entries(String name) {
		return this.entries.apply(name);
	}

	/**
	 * Moves the completion of a response off the thread that reads responses. The cached
	 * method or its caller continues from there, and may block.
	 */
	private <T extends @Nullable Object> CompletableFuture<T> forCaller(CompletableFuture<T> response) {
		return response.isDone() ? response : response.whenCompleteAsync((value, failure) -> {
		}, this.executor);
	}

	/**
	 * Runs a change that Spring allows to take effect later. If a node is down or full,
	 * {@link PoolEntries} repeats it, and the caller gets no exception, as with Spring's
	 * own writer. After an exception, Spring would skip the method's other evictions, and
	 * nothing would repeat those.
	 */
	private void tolerateOutage(Runnable change) {
		try {
			change.run();
		}
		catch (DataAccessException ex) {
			if (Causes.contains(ex, NodeFullException.class)) {
				this.refusals.atLevel(Level.WARN, "full")
					.log("A node refuses to cache entries: {}", Causes.root(ex).getMessage());
			}
			else if (!Causes.contains(ex, NodeUnavailableException.class)
					&& !Causes.contains(ex, QueryTimeoutException.class)) {
				throw ex;
			}
		}
	}

	private static boolean onEventLoop() {
		return EVENT_LOOPS.stream().anyMatch((type) -> type.isInstance(Thread.currentThread()));
	}

	private static void logFailure(String name, CompletableFuture<?> write) {
		write.whenComplete((done, failure) -> {
			if (failure != null) {
				logger.warn("Cache '{}' may have an outdated entry: {}", name, Futures.unwrap(failure).getMessage());
			}
		});
	}

}
