package dev.sm.internal.cache.loading;

import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import dev.sm.cache.CacheCodecException;
import dev.sm.cache.CacheLoadException;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * One call of {@code getOrLoad}. It leaves the read and the load to {@link Loads}, and
 * converts between objects and bytes. A value that this version of the application cannot
 * decode is deleted and loaded again.
 */
public final class ReadThroughLoad<T> {

	private static final int ATTEMPTS = 3;

	private final Pool pool;

	private final Loads loads;

	private final RequestFactory requests;

	private final String key;

	private final Type type;

	private final Loads.Expiry expiry;

	private final Callable<? extends @Nullable T> loader;

	public ReadThroughLoad(Pool pool, Loads loads, RequestFactory requests, String key, Type type, Duration ttl,
			Callable<? extends @Nullable T> loader) {
		RequestFactory.checkType(type);
		Assert.notNull(loader, "'loader' must not be null");
		RequestFactory.checkedTtl(ttl);
		this.pool = pool;
		this.loads = loads;
		this.requests = requests;
		this.key = key;
		this.type = type;
		this.expiry = new Loads.Expiry(ttl, false);
		this.loader = loader;
	}

	public @Nullable T await() {
		NodeExceptionTranslator.checkMayWait(() -> SingleKeyRequest.describe(PoolOperation.GET_OR_LOAD, this.key));
		if (isPrivate()) {
			return loadPrivately();
		}
		for (int attempt = 1;; attempt++) {
			byte[] value = this.loads.getOrLoad(this.requests, this.requests.stored(this.key), this.expiry, (read) -> {
			}, this::load);
			if (value == null) {
				return null;
			}
			try {
				return decode(value);
			}
			catch (CacheCodecException ex) {
				this.pool.dispatcher().await(remove(value, ex, attempt));
			}
		}
	}

	public CompletableFuture<@Nullable T> async() {
		if (isPrivate()) {
			Loads.Key stored = new Loads.Key(ByteBuffer.wrap(this.requests.stored(this.key)), this.requests.fence());
			return Futures.map(this.loads.<@Nullable T>runAsync(stored, null, this::loadPrivately),
					Function.identity());
		}
		CompletableFuture<@Nullable T> result = new CompletableFuture<>();
		attempt(1, this.loads.maxWait(), result);
		return result;
	}

	/**
	 * Whether the caller's transaction has evicted the key. Other callers must not see
	 * its uncommitted value, and it must not see the committed one that they have cached.
	 */
	private boolean isPrivate() {
		return TransactionEvictions.any()
				&& TransactionEvictions.claimPrivateLoad(this.pool, ByteBuffer.wrap(this.requests.stored(this.key)));
	}

	private @Nullable T loadPrivately() {
		byte[] value = load();
		return (value != null) ? decode(value) : null;
	}

	private void attempt(int attempt, Duration maxWait, CompletableFuture<@Nullable T> result) {
		CompletableFuture<byte @Nullable []> found = this.loads.async(this.requests, this.requests.stored(this.key),
				maxWait, this.expiry, this::load);
		result.whenComplete((value, failure) -> found.cancel(false));
		found.thenCompose((value) -> complete(result, value, attempt, maxWait))
			.exceptionally((failure) -> result.completeExceptionally(Futures.unwrap(failure)));
	}

	private CompletableFuture<Boolean> complete(CompletableFuture<@Nullable T> result, byte @Nullable [] value,
			int attempt, Duration maxWait) {
		if (value == null) {
			return CompletableFuture.completedFuture(result.complete(null));
		}
		try {
			return CompletableFuture.completedFuture(result.complete(decode(value)));
		}
		catch (CacheCodecException ex) {
			return this.pool.dispatcher().async(remove(value, ex, attempt)).thenApply((removed) -> {
				attempt(attempt + 1, maxWait, result);
				return removed;
			});
		}
	}

	private byte @Nullable [] load() {
		T value = call();
		return (value != null) ? this.requests.values().encode(this.key, value, this.type) : null;
	}

	private @Nullable T call() {
		try {
			return this.loader.call();
		}
		catch (RuntimeException ex) {
			throw ex;
		}
		catch (Exception ex) {
			if (ex instanceof InterruptedException) {
				Thread.currentThread().interrupt();
			}
			throw new CacheLoadException(
					"the loader of " + KeyText.of(this.key) + " in pool '" + this.pool.name() + "' failed: " + ex, ex);
		}
	}

	/**
	 * Decodes a value. Even the caller whose loader ran gets a decoded copy, so that a
	 * miss returns the same as a hit.
	 */
	private T decode(byte[] value) {
		return this.requests.values().decode(this.key, value, this.type);
	}

	/**
	 * Returns a request that deletes an undecodable value if the key still has it. In the
	 * last attempt, it throws the codec's exception instead.
	 */
	private SingleKeyRequest<Boolean, Boolean> remove(byte[] value, CacheCodecException reason, int attempt) {
		if (attempt == ATTEMPTS) {
			throw reason;
		}
		byte[] stored = this.requests.stored(this.key);
		this.pool.dispatcher().reportUnreadable(this.pool.topology().owner(stored).id(), reason);
		return this.requests.request(PoolOperation.GET_OR_LOAD, this.key, stored,
				new NodeCommand.Replace(stored, value, null, null, this.requests.fence()), Function.identity());
	}

}
