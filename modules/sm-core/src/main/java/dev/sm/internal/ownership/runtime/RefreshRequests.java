package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.Threads;
import dev.sm.manager.ShardManagerException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the refreshes that the application asks for, on threads of their own. On the
 * caller's thread, the {@code @ShardIds} method would see that request's stale entities
 * and only its tenant's rows, and so restart or remove the shards of others. Requests
 * that arrive during a refresh share the next one. Thread-safe.
 */
final class RefreshRequests {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	private static final Duration MAX_WAIT_WITH_CONNECTION = Duration.ofSeconds(1);

	private final String service;

	private final ShardRefresh refresh;

	private final Duration timeout;

	/**
	 * Lets only one caller wait that may hold a connection. Many of them would empty the
	 * pool, while the refresh that they wait for needs a connection too.
	 */
	private final Semaphore waiterWithConnection = new Semaphore(1);

	/** The refresh that has not begun yet, and so can serve further requests. */
	private @Nullable Run next;

	private CompletableFuture<?> lastStored = CompletableFuture.completedFuture(true);

	/**
	 * @param timeout how long to wait for the handler
	 */
	RefreshRequests(String service, ShardRefresh refresh, Duration timeout) {
		this.service = service;
		this.refresh = refresh;
		this.timeout = timeout;
	}

	/** Requests a refresh, and waits for it as long as this thread safely can. */
	void request() {
		Run run = scheduleRun();
		if (TransactionSynchronizationManager.getResourceMap().isEmpty()) {
			await(run);
		}
		else if (this.waiterWithConnection.tryAcquire()) {
			Futures.await(run.stored, MAX_WAIT_WITH_CONNECTION);
			this.waiterWithConnection.release();
		}
	}

	/** Whether a requested refresh may still add shards. */
	synchronized boolean isPending() {
		return !this.lastStored.isDone();
	}

	private void await(Run run) {
		if (!Futures.await(run.listed, this.timeout)) {
			throw new ShardManagerException(ShardManagerException.Kind.UNAVAILABLE, "the @ShardIds method of service '"
					+ this.service + "' has not returned within " + this.timeout.toMillis()
					+ " ms. Its result will still be used. If it needs longer, raise 'sm.shards.handler-timeout'");
		}
		// each request to the store has a timeout
		Futures.join(run.stored);
	}

	private synchronized Run scheduleRun() {
		if (this.next == null) {
			Run run = new Run();
			CompletableFuture<?> previous = this.lastStored;
			Threads.create("sm-refresh", () -> execute(run, previous)).start();
			this.next = run;
			this.lastStored = run.stored;
		}
		return this.next;
	}

	private void execute(Run run, CompletableFuture<?> previous) {
		// A query that hangs must not hold up all later refreshes.
		Futures.await(previous, this.timeout.dividedBy(2));
		synchronized (this) {
			this.next = null;
		}
		try {
			BooleanSupplier store = this.refresh.list();
			run.listed.complete(true);
			if (!store.getAsBoolean()) {
				// Two refreshes disagree, and only a new query shows which is right.
				scheduleRun();
			}
			run.stored.complete(true);
		}
		catch (RuntimeException | Error ex) {
			logger.warn("Service '{}': a requested refresh has failed: {}", this.service, Futures.reason(ex));
			run.stored.completeExceptionally(ex);
			run.listed.complete(true);
		}
	}

	private static final class Run {

		private final CompletableFuture<Boolean> listed = new CompletableFuture<>();

		private final CompletableFuture<Boolean> stored = new CompletableFuture<>();

	}

}
