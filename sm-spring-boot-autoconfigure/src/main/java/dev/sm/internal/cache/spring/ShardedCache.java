package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheLoadException;
import dev.sm.cache.ShardedOperations;
import dev.sm.internal.cache.spring.ShardedCacheManager.Counted;
import dev.sm.internal.cache.spring.ShardedCacheManager.Counts;
import dev.sm.internal.cache.spring.ShardedCacheManager.Settings;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.ResponseThread;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spring cache whose entries are keys of a pool. Thread-safe.
 */
final class ShardedCache implements Counted {

	/** The number of keys that are removed in one batch when the cache is cleared. */
	static final int BATCH = 500;

	/** The maximum TTL of pools. */
	private static final Duration FOREVER = Duration.ofDays(36_500);

	private static final int ATTEMPTS = 3;

	private static final Logger logger = LoggerFactory.getLogger(ShardedCache.class);

	private final String name;

	private final Settings settings;

	private final ShardedOperations operations;

	private final Executor executor;

	private final CacheKeys keys;

	private final CacheValues values;

	private final CacheCounters counters = new CacheCounters();

	ShardedCache(String name, Settings settings, ShardedOperations operations, CacheCodec codec, Executor executor) {
		this.executor = executor;
		this.name = name;
		this.settings = settings;
		this.operations = operations;
		this.keys = new CacheKeys(name);
		this.values = new CacheValues(name, codec, settings.nullValues());
	}

	@Override
	public String getName() {
		return this.name;
	}

	@Override
	public Object getNativeCache() {
		return this.operations;
	}

	@Override
	public Counts counts() {
		return this.counters.counts();
	}

	@Override
	public @Nullable ValueWrapper get(Object key) {
		return read(this.operations.get(this.keys.of(key), byte[].class));
	}

	private @Nullable ValueWrapper read(byte @Nullable [] stored) {
		ValueWrapper value = this.values.decode(stored);
		this.counters.read(value != null);
		return value;
	}

	@Override
	public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
		ValueWrapper found = get(key);
		Object value = (found != null) ? found.get() : null;
		if (value != null && type != null && !type.isInstance(value)) {
			throw new IllegalStateException("an entry of cache '" + this.name + "' must be a " + type.getName()
					+ " (was a " + value.getClass().getName() + ")");
		}
		@SuppressWarnings("unchecked")
		T cast = (T) value;
		return cast;
	}

	@Override
	public <T> @Nullable T get(Object key, Callable<T> loader) {
		String stored = this.keys.of(key);
		Loaded<T> loaded = new Loaded<>(loader);
		try {
			byte[] found = load(stored, loaded);
			ValueWrapper value = this.values.decode(found);
			if (value == null && found != null && !loaded.called) {
				// no caller here can decode it, so it is replaced by a value that they
				// can
				this.operations.delete(stored);
				value = this.values.decode(load(stored, loaded));
			}
			this.counters.read(!loaded.called);
			return loaded.called ? loaded.value : cast(value);
		}
		catch (CacheLoadException ex) {
			throw new ValueRetrievalException(key, loader, cause(ex));
		}
	}

	private byte @Nullable [] load(String key, Callable<byte @Nullable []> loader) {
		return this.operations.getOrLoad(key, byte[].class, ttl(), loader);
	}

	private Duration ttl() {
		return (this.settings.ttl() != null) ? this.settings.ttl() : FOREVER;
	}

	@SuppressWarnings({ "unchecked", "TypeParameterUnusedInFormals" })
	private static <T> @Nullable T cast(@Nullable ValueWrapper value) {
		return (value != null) ? (T) value.get() : null;
	}

	private static @Nullable Throwable cause(Throwable failure) {
		Throwable cause = failure.getCause();
		while (cause instanceof LoaderException || cause instanceof CompletionException
				|| cause instanceof ExecutionException) {
			cause = cause.getCause();
		}
		return cause;
	}

	@Override
	public CompletableFuture<?> retrieve(Object key) {
		return this.operations.async()
			.get(this.keys.of(key), byte[].class)
			.thenApply(this::read)
			.thenCompose((value) -> (value == null && ResponseThread.isCurrent())
					? CompletableFuture.supplyAsync(() -> null, this.executor)
					: CompletableFuture.completedFuture(value));
	}

	@Override
	public <T> CompletableFuture<@Nullable T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
		String stored = this.keys.of(key);
		Loaded<T> loaded = new Loaded<>(() -> loader.get().join());
		return retrieve(stored, loaded).thenCompose((first) -> {
			ValueWrapper value = this.values.decode(first);
			if (value != null || first == null || loaded.called) {
				return CompletableFuture.completedFuture(value);
			}
			return this.operations.async()
				.delete(stored)
				.thenCompose((deleted) -> retrieve(stored, loaded))
				.thenApply(this.values::decode);
		}).handle((value, failure) -> {
			if (failure != null) {
				throw new CompletionException(loaderFailure(failure));
			}
			this.counters.read(!loaded.called);
			return loaded.called ? loaded.value : ShardedCache.<T>cast(value);
		});
	}

	private CompletableFuture<byte @Nullable []> retrieve(String key, Callable<byte @Nullable []> loader) {
		return this.operations.async().getOrLoad(key, byte[].class, ttl(), loader);
	}

	/** Callers of a future expect the exception of the cached method itself. */
	private static Throwable loaderFailure(Throwable failure) {
		Throwable unwrapped = Futures.unwrap(failure);
		Throwable cause = (unwrapped instanceof CacheLoadException) ? cause(unwrapped) : null;
		return (cause != null) ? cause : unwrapped;
	}

	@Override
	public void put(Object key, @Nullable Object value) {
		byte[] encoded = this.values.encode(value);
		if (encoded == null) {
			evict(key);
			return;
		}
		String stored = this.keys.of(key);
		Duration ttl = this.settings.ttl();
		if (ResponseThread.isCurrent()) {
			AsyncShardedOperations async = this.operations.async();
			logged((ttl != null) ? async.set(stored, encoded, ttl) : async.set(stored, encoded));
		}
		else if (ttl != null) {
			this.operations.set(stored, encoded, ttl);
		}
		else {
			this.operations.set(stored, encoded);
		}
		this.counters.put();
	}

	@Override
	public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
		byte[] encoded = this.values.encode(value);
		for (int i = 0; i < ATTEMPTS; i++) {
			if (encoded != null && this.operations.setIfAbsent(this.keys.of(key), encoded, this.settings.ttl())) {
				this.counters.put();
				return null;
			}
			ValueWrapper present = get(key);
			if (present != null || encoded == null) {
				return present;
			}
		}
		return null;
	}

	/**
	 * The thread that reads responses must not wait for one, because that would block all
	 * others.
	 */
	private void logged(CompletableFuture<?> written) {
		written.whenComplete((done, failure) -> {
			if (failure != null) {
				logger.warn("Cache '{}' may have an outdated entry: {}", this.name, failure.getMessage());
			}
		});
	}

	@Override
	public void evict(Object key) {
		if (ResponseThread.isCurrent()) {
			logged(this.operations.async().delete(this.keys.of(key)));
		}
		else {
			evictIfPresent(key);
		}
	}

	@Override
	public boolean evictIfPresent(Object key) {
		boolean present = this.operations.delete(this.keys.of(key));
		this.counters.evicted(present ? 1 : 0);
		return present;
	}

	@Override
	public void clear() {
		invalidate();
	}

	/**
	 * Removes the entries batch by batch. Entries that are written in the meantime may
	 * remain.
	 */
	@Override
	public boolean invalidate() {
		long removed = 0;
		try (Stream<String> found = this.operations.scan(this.keys.prefix())) {
			Set<String> batch = new LinkedHashSet<>();
			for (Iterator<String> all = found.iterator(); all.hasNext();) {
				batch.add(all.next());
				if (batch.size() == BATCH || !all.hasNext()) {
					removed += this.operations.multiDelete(batch);
					batch.clear();
				}
			}
		}
		this.counters.evicted(removed);
		return removed > 0;
	}

	@Override
	public String toString() {
		return "ShardedCache[" + this.name + "]";
	}

	/** Loader that encodes the loaded value, and also keeps it for the caller. */
	private final class Loaded<T> implements Callable<byte @Nullable []> {

		private final Callable<T> loader;

		private volatile boolean called;

		private volatile @Nullable T value;

		private Loaded(Callable<T> loader) {
			this.loader = loader;
		}

		@Override
		public byte @Nullable [] call() {
			this.called = true;
			try {
				this.value = this.loader.call();
			}
			catch (Exception ex) {
				throw new LoaderException(ex);
			}
			byte[] encoded = ShardedCache.this.values.encode(this.value);
			if (encoded != null) {
				ShardedCache.this.counters.put();
			}
			return encoded;
		}

	}

	/**
	 * Wrapper of the loader's exception, which distinguishes it from those of the pool.
	 */
	@SuppressWarnings("serial")
	private static final class LoaderException extends RuntimeException {

		private LoaderException(Exception cause) {
			super(cause);
		}

	}

}
