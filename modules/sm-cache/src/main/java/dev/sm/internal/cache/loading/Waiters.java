package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.cache.loading.Lease.Claim;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

/**
 * The callers in this instance that wait for one key to be loaded. They share one poll of
 * the node, wherever the load runs. A poll only answers the callers that arrived before
 * it began. Otherwise a caller could get a value that was evicted before its call.
 * Thread-safe.
 */
final class Waiters {

	private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(2);

	/** Leaves time for a poll within the shortest wait of a caller. */
	private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(80);

	private final List<Waiter> waiters = new ArrayList<>();

	private final Supplier<Lease> leases;

	private final Scheduler scheduler;

	private final Consumer<Waiters> onClose;

	private boolean closed;

	/**
	 * @param onClose called when nobody waits any more
	 */
	Waiters(Supplier<Lease> leases, Scheduler scheduler, Consumer<Waiters> onClose) {
		this.leases = leases;
		this.scheduler = scheduler;
		this.onClose = onClose;
	}

	/**
	 * Adds a waiter, and starts polling if it is the first. Returns false if this object
	 * is closed, so that the caller must use a new one.
	 */
	boolean add(Waiter waiter) {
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

	synchronized List<Waiter> current() {
		return List.copyOf(this.waiters);
	}

	private void poll(long delayNanos) {
		List<Waiter> served = pruneAndCloseIfEmpty();
		if (served.isEmpty()) {
			return;
		}
		Lease lease = this.leases.get();
		// Read the value after the claim. Another load may end just before the claim, and
		// an earlier read would miss its value and load the key again.
		Futures.send(lease::claim).thenCompose((claim) -> lease.readValue().handle((value, failure) -> {
			boolean loads = false;
			if (claim == Claim.ACQUIRED && value == null && failure == null) {
				loads = handOver(lease, served);
			}
			if (claim == Claim.ACQUIRED && !loads) {
				lease.release();
			}
			if (failure != null) {
				fail(served, failure);
			}
			else if (value != null || claim == Claim.NOTHING) {
				served.forEach((waiter) -> waiter.turn().complete(new Turn.Loaded(value)));
			}
			else {
				served.forEach((waiter) -> waiter.onOtherLoad(lease.ownerAfter(claim)));
			}
			return (claim == Claim.TAKEN && value == null) ? delayNanos : FIRST_POLL_INTERVAL.toNanos();
		})).exceptionally((failure) -> {
			fail(served, failure);
			return delayNanos;
		}).thenAccept(this::pollAfter);
	}

	private void pollAfter(long delayNanos) {
		if (!pruneAndCloseIfEmpty().isEmpty()) {
			this.scheduler.run(delayNanos, () -> poll(Math.min(2 * delayNanos, MAX_POLL_INTERVAL.toNanos())));
		}
	}

	private static boolean handOver(Lease lease, List<Waiter> served) {
		for (Waiter waiter : served) {
			if (waiter.turn().complete(new Turn.Load(lease))) {
				return true;
			}
		}
		return false;
	}

	private static void fail(List<Waiter> served, Throwable failure) {
		served.forEach((waiter) -> waiter.turn().completeExceptionally(Futures.unwrap(failure)));
	}

	/** Returns the callers that still wait, and closes this object if there are none. */
	private synchronized List<Waiter> pruneAndCloseIfEmpty() {
		this.waiters.removeIf((waiter) -> waiter.turn().isDone());
		if (this.waiters.isEmpty()) {
			this.closed = true;
			this.onClose.accept(this);
		}
		return current();
	}

	/** The result of waiting: either a value, or the caller's turn to load it. */
	sealed interface Turn {

		/** Somebody else has loaded or written the value, or found that there is none. */
		record Loaded(byte @Nullable [] value) implements Turn {
		}

		/**
		 * The caller must run its own loader.
		 *
		 * @param lease the lease that the caller must end, or {@code null} if it has
		 * given up waiting for one
		 */
		record Load(@Nullable Lease lease) implements Turn {
		}

	}

}
