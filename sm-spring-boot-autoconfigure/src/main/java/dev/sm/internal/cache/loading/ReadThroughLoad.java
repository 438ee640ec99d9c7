package dev.sm.internal.cache.loading;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

import dev.sm.cache.CacheCodecException;
import dev.sm.cache.CacheLoadException;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.command.Request;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.node.Failures;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.InFlightLoads;
import dev.sm.internal.cache.pool.Load;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Read-through operation: reads a value, or loads it if it is absent. Only one of all
 * instances loads. The loaded value never replaces one that was written in the meantime.
 * Concurrent callers in one instance share the load.
 */
public final class ReadThroughLoad<T> {

	private static final int ATTEMPTS = 3;

	private static final Logger logger = LoggerFactory.getLogger(ReadThroughLoad.class);

	private final Pool pool;

	private final RequestFactory requests;

	private final String key;

	private final Type type;

	private final Duration ttl;

	private final Callable<? extends @Nullable T> loader;

	public ReadThroughLoad(Pool pool, RequestFactory requests, String key, Type type, Duration ttl,
			Callable<? extends @Nullable T> loader) {
		RequestFactory.checkType(type);
		if (loader == null) {
			throw new IllegalArgumentException("'loader' must not be null");
		}
		this.pool = pool;
		this.requests = requests;
		this.key = key;
		this.type = type;
		this.ttl = RequestFactory.checkedTtl(ttl);
		this.loader = loader;
	}

	public @Nullable T await() {
		Failures.checkMayWait(() -> Request.describe(Operation.GET_OR_LOAD, this.key));
		for (int attempt = 1;; attempt++) {
			try {
				return attempt();
			}
			catch (UnreadableException ex) {
				if (attempt == ATTEMPTS) {
					throw ex.reason();
				}
				this.pool.dispatcher().await(remove(ex));
			}
		}
	}

	private @Nullable T attempt() {
		T present = decoded(this.pool.loads().settings().storesMetadata() ? waitFor(seen())
				: this.pool.dispatcher().await(this.requests.getRaw(this.key, (bytes) -> bytes)));
		if (present != null) {
			return present;
		}
		InFlightLoads.Ticket ticket = this.pool.loads().begin(name(false), Thread.currentThread());
		return ticket.isLeader() ? loadHere(ticket.load()) : join(ticket.load());
	}

	/** Loads on this thread, which then need not decode its own value. */
	private @Nullable T loadHere(Load load) {
		CallerRunsExecutor caller = new CallerRunsExecutor();
		Loader<T> here = loader(caller);
		LeasedLoad leased = leased(load, here);
		try {
			byte[] value = caller.await(leased);
			return here.made(value) ? here.value() : decoded(value);
		}
		catch (InterruptedException ex) {
			RuntimeException failure = interrupted();
			leased.completeExceptionally(failure);
			throw failure;
		}
		catch (ExecutionException ex) {
			if (Futures.unwrap(ex) instanceof CacheLoadException && here.failure() instanceof Error error) {
				throw error;
			}
			throw translated(Futures.unwrap(ex));
		}
	}

	private @Nullable T join(Load load) {
		if (load.ownedBy(Thread.currentThread())) {
			throw new IllegalStateException(
					"the loader of key '" + KeyText.abbreviate(this.key) + "' must not load the same key");
		}
		return decoded(this.pool.loads().await(load, name(false)));
	}

	/**
	 * A value that this version of the application cannot decode is replaced by one that
	 * it can.
	 */
	private Request<Boolean, Boolean> remove(UnreadableException found) {
		String node = this.requests.owner(this.requests.stored(this.key)).id();
		this.pool.dispatcher().unreadable(node, found.reason());
		return new LoadRequests(this.requests, this.key, "").remove(found.value());
	}

	public CompletableFuture<@Nullable T> async(Executor executor) {
		return Futures.map(async(executor, 1), (value) -> value);
	}

	private CompletableFuture<@Nullable T> async(Executor executor, int attempt) {
		return attempt(executor).exceptionallyCompose((failure) -> {
			if (!(Futures.unwrap(failure) instanceof UnreadableException found)) {
				return CompletableFuture.failedFuture(Futures.unwrap(failure));
			}
			return (attempt == ATTEMPTS) ? CompletableFuture.failedFuture(found.reason())
					: this.pool.dispatcher()
						.async(remove(found))
						.thenCompose((removed) -> async(executor, attempt + 1));
		});
	}

	private CompletableFuture<@Nullable T> attempt(Executor executor) {
		CompletableFuture<byte @Nullable []> present = this.pool.loads().settings().storesMetadata() ? seen()
				: this.pool.dispatcher().async(this.requests.getRaw(this.key, (bytes) -> bytes));
		return present.thenCompose((value) -> {
			if (value != null) {
				return CompletableFuture.completedFuture(value);
			}
			InFlightLoads.Ticket ticket = this.pool.loads().begin(name(false), null);
			if (ticket.isLeader()) {
				leased(ticket.load(), loader(executor));
			}
			return ticket.load();
		}).thenApply(this::decoded);
	}

	private LeasedLoad leased(Load load, Loader<T> here) {
		LeasedLoad leased = new LeasedLoad(steps(here), load.deadline(), load::until);
		leased.whenComplete((value, failure) -> {
			if (failure != null) {
				load.failed(translated(Futures.unwrap(failure)));
			}
			else {
				load.loaded(value);
			}
		});
		return leased.start();
	}

	/** Reads the value, and reloads it in the background if it is due. */
	private CompletableFuture<byte @Nullable []> seen() {
		LoadSteps steps = steps(loader(this.pool.loadExecutor()));
		return steps.readWithTtl().thenCombine(steps.metadata(), (found, metadata) -> {
			byte[] value = found.value();
			if (value != null && metadata != null && due(found, value, metadata)) {
				reload(steps, value, metadata);
			}
			return value;
		});
	}

	private boolean due(ValueWithTtl found, byte[] value, LoadMetadata metadata) {
		InFlightLoads loads = this.pool.loads();
		return metadata.due(value, found.remaining(), loads.settings().earlyRefresh(), loads.random());
	}

	private void reload(LoadSteps steps, byte[] value, LoadMetadata metadata) {
		InFlightLoads.Ticket ticket = this.pool.loads().begin(name(true), null);
		if (ticket.isLeader()) {
			new RefreshAhead(steps, value, metadata).start().whenComplete((done, failure) -> {
				ticket.load().loaded(null);
				if (failure != null) {
					logger.warn("Could not reload the value of key '{}' in pool '{}': {}", KeyText.abbreviate(this.key),
							this.pool.name(), Futures.unwrap(failure).toString());
				}
			});
		}
	}

	private LoadSteps steps(Loader<T> here) {
		CommandDispatcher dispatcher = this.pool.dispatcher();
		LoadRequests own = new LoadRequests(this.requests, this.key, this.pool.loads().token());
		return new LoadSteps(own, dispatcher::async, here, this.pool.loads().settings(), this.ttl, dispatcher::later,
				dispatcher::clock);
	}

	private Loader<T> loader(Executor executor) {
		return new Loader<>(this.loader, (value) -> this.requests.encode(this.key, value, this.type), executor,
				this::failed);
	}

	private InFlightLoads.Key name(boolean again) {
		return new InFlightLoads.Key(this.key, this.requests.fence(), again);
	}

	private byte @Nullable [] waitFor(CompletableFuture<byte @Nullable []> value) {
		try {
			return value.get();
		}
		catch (ExecutionException ex) {
			throw translated(Futures.unwrap(ex));
		}
		catch (InterruptedException ex) {
			throw interrupted();
		}
	}

	private @Nullable T decoded(byte @Nullable [] value) {
		try {
			return (value != null) ? this.requests.decode(this.key, value, this.type) : null;
		}
		catch (CacheCodecException ex) {
			throw new UnreadableException(value, ex);
		}
	}

	private RuntimeException interrupted() {
		Thread.currentThread().interrupt();
		return new DataAccessResourceFailureException("the load of key '" + KeyText.abbreviate(this.key) + "' in pool '"
				+ this.pool.name() + "' was interrupted");
	}

	private RuntimeException translated(Throwable failure) {
		if (failure instanceof LeasedLoad.TooSlow) {
			return this.pool.loads().tooSlow(name(false));
		}
		return (failure instanceof DataAccessException known) ? known : failed(failure);
	}

	private RuntimeException failed(Throwable failure) {
		if (failure instanceof DataAccessException known) {
			return known;
		}
		if (failure instanceof RejectedExecutionException) {
			return new DataAccessResourceFailureException(
					"the executor rejected the load of key '" + KeyText.abbreviate(this.key) + "'", failure);
		}
		if (failure instanceof InterruptedException) {
			Thread.currentThread().interrupt();
		}
		return new CacheLoadException("the loader of key '" + KeyText.abbreviate(this.key) + "' in pool '"
				+ this.pool.name() + "' failed: " + failure, failure);
	}

	/**
	 * Thrown when a stored value cannot be decoded, because another version of the
	 * application has written it.
	 */
	@SuppressWarnings("serial")
	private static final class UnreadableException extends RuntimeException {

		private final transient byte[] value;

		private final CacheCodecException reason;

		UnreadableException(byte[] value, CacheCodecException reason) {
			super(reason);
			this.value = value;
			this.reason = reason;
		}

		/** Returns the value as it is stored. */
		byte[] value() {
			return this.value;
		}

		CacheCodecException reason() {
			return this.reason;
		}

	}

}
