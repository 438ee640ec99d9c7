package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.loading.Waiters.Turn;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Prevents cache stampedes: the callers of a missing key, on all instances, share one
 * load. A caller waits until there is a value, or until it gets the {@link Lease} and
 * runs its own loader. So it never sees the failure of another caller. This is no lock: a
 * {@link Waiter} that gives up runs its loader too.
 * <p>
 * A load without the lease may have missed an eviction, so its value is not stored. But
 * if loads queue for connections, each may overlap an eviction, and nothing would ever be
 * stored again. So the value of a <i>slow</i> load is kept for a second, which lets the
 * queue end. Thread-safe.
 */
public final class Loads {

	private static final Duration MAX_WAIT_WITH_CONNECTION = Duration.ofMillis(100);

	private static final Duration SLOW_LOAD = Duration.ofSeconds(2);

	/** The loads, of any pool, whose loaders have led to the current call. */
	private static final ThreadLocal<List<Running>> running = ThreadLocal.withInitial(List::of);

	private final ConcurrentHashMap<Key, Waiters> waiting = new ConcurrentHashMap<>();

	private final RecentHits hits = new RecentHits();

	private final Pool pool;

	public Loads(Pool pool) {
		this.pool = pool;
	}

	/**
	 * Returns the value that a read finds, or else loads it. The loader runs on the
	 * calling thread, if at all, and its exceptions pass unchanged.
	 * @param stored the key as nodes store it
	 * @param onRead receives what the read has found
	 */
	public byte @Nullable [] getOrLoad(RequestFactory requests, byte[] stored, Expiry expiry,
			Consumer<byte @Nullable []> onRead, Supplier<byte @Nullable []> loader) {
		NodeExceptionTranslator.checkMayWait(
				() -> SingleKeyRequest.describe(PoolOperation.GET_OR_LOAD, this.pool.keys().original(stored)));
		Key key = new Key(ByteBuffer.wrap(stored), requests.fence());
		List<Running> outer = running.get();
		CompletableFuture<@Nullable Turn> claim = readOrClaim(key, outer);
		Turn first = (claim != null) ? await(claim, key) : this.pool.dispatcher().await(read(key));
		onRead.accept((first instanceof Turn.Loaded hit) ? hit.value() : null);
		Turn turn = (first != null) ? first : await(requestTurn(key, outer, maxWait()), key);
		return (turn instanceof Turn.Loaded loaded) ? loaded.value()
				: run(key, ((Turn.Load) turn).lease(), outer, expiry, loader);
	}

	/** Returns a read whose result is {@code null} if the key has no value. */
	private SingleKeyRequest<List<byte @Nullable []>, @Nullable Turn> read(Key key) {
		byte[] stored = key.stored().array();
		return new SingleKeyRequest<List<byte @Nullable []>, @Nullable Turn>(PoolOperation.GET,
				this.pool.keys().original(stored), stored, null, NodeCommand.Get.of(stored), key.fence(),
				(values) -> found(key, values.getFirst()));
	}

	private @Nullable Turn found(Key key, byte @Nullable [] value) {
		this.hits.record(key.stored().array(), value != null);
		return (value != null) ? new Turn.Loaded(value) : null;
	}

	/**
	 * Like {@link #read}, but a miss also takes the lease if the key has none.
	 * @return {@code null} if the key needs a plain read, or is better served by one
	 */
	private @Nullable CompletableFuture<@Nullable Turn> readOrClaim(Key key, List<Running> outer) {
		if (this.pool.near() != null || this.hits.contains(key.stored().array()) || isLoading(key, outer)) {
			return null;
		}
		Lease lease = newLease(key);
		CompletableFuture<LeaseScripts.Read> sent = lease.readOrClaim();
		if (sent == null) {
			return null;
		}
		CompletableFuture<@Nullable Turn> turn = new CompletableFuture<>();
		sent.whenComplete((read, failure) -> {
			if (failure != null) {
				turn.completeExceptionally(Futures.unwrap(failure));
			}
			else if (!read.acquired()) {
				turn.complete(found(key, read.value()));
			}
			else if (!turn.complete(new Turn.Load(lease))) {
				// The caller was interrupted, or has cancelled its future.
				lease.release();
			}
		});
		return turn;
	}

	private boolean isLoading(Key key, List<Running> outer) {
		return outer.contains(new Running(this.pool, key.stored()));
	}

	/**
	 * Returns how long the current thread may wait for the loads of other callers.
	 * <p>
	 * Guarantee C4: the wait is short if the thread may hold a database connection or a
	 * row lock. The other loaders may need these, and would be blocked until the wait
	 * ends.
	 */
	Duration maxWait() {
		return JpaSessions.threadMayHoldConnection() ? MAX_WAIT_WITH_CONNECTION
				: this.pool.settings().load().deadline();
	}

	private <T extends @Nullable Turn> T await(CompletableFuture<T> turn, Key key) {
		try {
			turn.get();
		}
		catch (ExecutionException ex) {
			// The join below throws the original exception.
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			turn.completeExceptionally(
					new DataAccessResourceFailureException("the wait for " + describe(key) + " was interrupted"));
		}
		return Futures.join(turn);
	}

	/**
	 * Returns the value that a read finds, or else loads it on the pool's executor.
	 * Cancelling the result ends the wait, but does not stop a loader that has started.
	 * @param maxWait the {@link #maxWait()} of the thread that may wait for the result
	 */
	CompletableFuture<byte @Nullable []> async(RequestFactory requests, byte[] stored, Duration maxWait, Expiry expiry,
			Supplier<byte @Nullable []> loader) {
		Key key = new Key(ByteBuffer.wrap(stored), requests.fence());
		List<Running> outer = running.get();
		CompletableFuture<byte @Nullable []> result = new CompletableFuture<>();
		CompletableFuture<@Nullable Turn> claim = readOrClaim(key, outer);
		if (claim != null) {
			result.whenComplete((value, failure) -> claim.cancel(false));
		}
		((claim != null) ? claim : this.pool.dispatcher().async(read(key))).thenCompose((first) -> {
			CompletableFuture<Turn> turn = (first != null) ? CompletableFuture.completedFuture(first)
					: requestTurn(key, outer, maxWait);
			result.whenComplete((value, failure) -> turn.cancel(false));
			return turn;
		}).thenCompose((turn) -> {
			if (turn instanceof Turn.Loaded loaded) {
				return CompletableFuture.<byte @Nullable []>completedFuture(loaded.value());
			}
			Lease lease = ((Turn.Load) turn).lease();
			return runAsync(key, lease, () -> run(key, lease, outer, expiry, loader));
		}).whenComplete((value, failure) -> {
			if (failure != null) {
				result.completeExceptionally(Futures.unwrap(failure));
			}
			else {
				result.complete(value);
			}
		});
		return result;
	}

	/** Runs a load on the pool's executor, and releases its lease if it cannot start. */
	<T extends @Nullable Object> CompletableFuture<T> runAsync(Key key, @Nullable Lease lease, Supplier<T> load) {
		try {
			return CompletableFuture.supplyAsync(load, this.pool.loadExecutor());
		}
		// An OutOfMemoryError here means that no thread could be started.
		catch (RejectedExecutionException | OutOfMemoryError ex) {
			release(lease);
			return CompletableFuture
				.failedFuture(new DataAccessResourceFailureException("the executor rejected " + describe(key), ex));
		}
	}

	/**
	 * Waits for a value or for the lease. A loader that asks for its own key does not
	 * wait, because each such miss would take until the deadline.
	 */
	private CompletableFuture<Turn> requestTurn(Key key, List<Running> outer, Duration maxWait) {
		if (isLoading(key, outer)) {
			return CompletableFuture.completedFuture(new Turn.Load(null));
		}
		return requestTurn(key, maxWait);
	}

	CompletableFuture<Turn> requestTurn(Key key, Duration maxWait) {
		Waiter waiter = new Waiter();
		this.pool.dispatcher().unlessDone(waiter.turn(), maxWait.toNanos(), waiter::onTimeout);
		boolean added = false;
		while (!added) {
			added = this.waiting.computeIfAbsent(key, this::newWaiters).add(waiter);
		}
		return waiter.turn();
	}

	private Waiters newWaiters(Key key) {
		return new Waiters(() -> newLease(key), this.pool.dispatcher()::later,
				(closed) -> this.waiting.remove(key, closed));
	}

	private Lease newLease(Key key) {
		return new Lease(this.pool, key.stored().array(), key.fence());
	}

	private byte @Nullable [] run(Key key, @Nullable Lease lease, List<Running> outer, Expiry expiry,
			Supplier<byte @Nullable []> loader) {
		if (lease == null) {
			this.pool.dispatcher().reportUnsharedLoad(this.pool.topology().owner(key.stored().array()).id());
		}
		List<Running> before = running.get();
		List<Running> nested = new ArrayList<>(outer);
		nested.add(new Running(this.pool, key.stored()));
		running.set(nested);
		try {
			long startedAtNanos = this.pool.dispatcher().nowNanos();
			long privateLoads = TransactionEvictions.privateLoads();
			byte[] value = loader.get();
			// The value may have uncommitted data if the loader has evicted its own key,
			// or has loaded another key that the transaction has evicted.
			if (TransactionEvictions.claimPrivateLoad(this.pool, key.stored())
					|| TransactionEvictions.privateLoads() > privateLoads) {
				release(lease);
				return value;
			}
			Futures.join(store(key, lease, value, expiry,
					Duration.ofNanos(this.pool.dispatcher().nowNanos() - startedAtNanos)));
			return value;
		}
		catch (Throwable ex) {
			release(lease);
			throw ex;
		}
		finally {
			running.set(before);
		}
	}

	private static void release(@Nullable Lease lease) {
		if (lease != null) {
			lease.release();
		}
	}

	/**
	 * Stores a result, and hands it directly to the callers that already wait in this
	 * instance. Their next poll could miss a result that is {@code null} or expires
	 * immediately.
	 * @param duration how long the loader has run
	 */
	CompletableFuture<?> store(Key key, @Nullable Lease lease, byte @Nullable [] value, Expiry expiry,
			Duration duration) {
		Waiters waiters = this.waiting.get(key);
		List<Waiter> served = (waiters != null) ? waiters.current() : List.of();
		boolean slow = duration.compareTo(SLOW_LOAD) > 0;
		CompletableFuture<Boolean> stored = (lease != null) ? lease.store(value, expiry.ttl())
				: CompletableFuture.completedFuture(false);
		return stored.thenCompose((counts) -> {
			if (counts || slow) {
				served.forEach((waiter) -> waiter.turn().complete(new Turn.Loaded(value)));
			}
			// With a time-to-idle, the next read would give an old value the whole TTL.
			return (slow && !counts && value != null && !expiry.timeToIdle())
					? newLease(key).storeBriefly(value, expiry.ttl()) : stored;
		});
	}

	private String describe(Key key) {
		return "the load of " + KeyText.of(this.pool.keys().original(key.stored().array())) + " in pool '"
				+ this.pool.name() + "'";
	}

	/**
	 * When a loaded value expires.
	 *
	 * @param ttl its TTL, or {@code null} if it does not expire
	 * @param timeToIdle whether each read renews that TTL
	 */
	public record Expiry(@Nullable Duration ttl, boolean timeToIdle) {
	}

	/** A key, with the fence under which it is loaded, if there is one. */
	record Key(ByteBuffer stored, @Nullable Fence fence) {
	}

	private record Running(Pool pool, ByteBuffer stored) {
	}

}
