package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.cache.loading.Lease.Claim;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Callers in this instance that wait for one key. One poll of the node serves them all,
 * wherever the load runs. A poll only answers those who came before it began, so nobody
 * gets a value that was evicted before the call. Thread-safe.
 */
final class Waiters {

	private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(2);

	private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(100);

	private final List<CompletableFuture<Turn>> waiters = new ArrayList<>();

	private final Supplier<Lease> leases;

	private final Scheduler later;

	private final Consumer<Waiters> onClose;

	private boolean closed;

	/**
	 * @param onClose called when nobody waits any more
	 */
	Waiters(Supplier<Lease> leases, Scheduler later, Consumer<Waiters> onClose) {
		this.leases = leases;
		this.later = later;
		this.onClose = onClose;
	}

	/** Adds a waiter, unless the polls have ended. */
	boolean add(CompletableFuture<Turn> waiter) {
		synchronized (this) {
			if (this.closed) {
				return false;
			}
			this.waiters.add(waiter);
			if (this.waiters.size() > 1) {
				return true;
			}
		}
		poll(FIRST_POLL_INTERVAL.toNanos());
		return true;
	}

	synchronized List<CompletableFuture<Turn>> current() {
		return List.copyOf(this.waiters);
	}

	private void poll(long pause) {
		List<CompletableFuture<Turn>> served = remaining();
		if (served.isEmpty()) {
			return;
		}
		Lease lease = this.leases.get();
		// the read comes second, because another load may end just before the claim
		Futures.send(lease::claim).thenCompose((claim) -> lease.value().handle((value, failure) -> {
			boolean loads = claim == Claim.ACQUIRED && value == null && failure == null && handOver(lease, served);
			if (claim == Claim.ACQUIRED && !loads) {
				lease.release();
			}
			if (failure != null) {
				fail(served, failure);
			}
			else if (value != null || claim == Claim.NOTHING) {
				served.forEach((waiter) -> waiter.complete(new Turn.Loaded(value)));
			}
			return (claim == Claim.TAKEN && value == null) ? pause : FIRST_POLL_INTERVAL.toNanos();
		})).exceptionally((failure) -> {
			fail(served, failure);
			return pause;
		}).thenAccept(this::pollAfter);
	}

	private void pollAfter(long pause) {
		if (!remaining().isEmpty()) {
			this.later.run(pause, () -> poll(Math.min(2 * pause, MAX_POLL_INTERVAL.toNanos())));
		}
	}

	private static boolean handOver(Lease lease, List<CompletableFuture<Turn>> served) {
		for (CompletableFuture<Turn> waiter : served) {
			if (waiter.complete(new Turn.Load(lease))) {
				return true;
			}
		}
		return false;
	}

	private static void fail(List<CompletableFuture<Turn>> served, Throwable failure) {
		served.forEach((waiter) -> waiter.completeExceptionally(Futures.unwrap(failure)));
	}

	/** Returns those who still wait, and closes if there are none. */
	private synchronized List<CompletableFuture<Turn>> remaining() {
		this.waiters.removeIf(CompletableFuture::isDone);
		if (this.waiters.isEmpty()) {
			this.closed = true;
			this.onClose.accept(this);
		}
		return current();
	}

	/** End of a wait. */
	sealed interface Turn {

		/** Somebody else has loaded or written the value, or found that there is none. */
		record Loaded(byte @Nullable [] value) implements Turn {
		}

		/**
		 * The caller loads.
		 *
		 * @param lease the lease that the caller must end, or {@code null} if its result
		 * is only for itself
		 */
		record Load(@Nullable Lease lease) implements Turn {
		}

	}

}
