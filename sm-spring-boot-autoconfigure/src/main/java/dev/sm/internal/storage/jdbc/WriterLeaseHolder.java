package dev.sm.internal.storage.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Driver that acquires and renews this node's writer lease. The first command requests
 * the lease. If it is rejected or its connection is lost, it is requested again at once,
 * and then with growing delays of at most a second. Commands wait while the first attempt
 * is in progress; after it has failed, they fail immediately.
 */
final class WriterLeaseHolder {

	private static final Logger logger = LoggerFactory.getLogger(WriterLeaseHolder.class);

	private static final long FIRST_PAUSE_MILLIS = 50;

	private static final long MAX_PAUSE_MILLIS = 1000;

	private final String node;

	private final JdbcErrors errors;

	private final Desk desk;

	private final ScheduledExecutorService timer;

	private volatile byte @Nullable [] lease;

	private byte @Nullable [] last;

	private @Nullable List<CompletableFuture<byte[]>> waiting;

	private @Nullable Throwable failure;

	private int failures;

	private boolean closed;

	WriterLeaseHolder(String node, JdbcErrors errors, Desk desk, ScheduledExecutorService timer) {
		this.node = node;
		this.errors = errors;
		this.desk = desk;
		this.timer = timer;
	}

	byte @Nullable [] lease() {
		return this.lease;
	}

	/** Returns the lease, once the attempt in progress has succeeded. */
	synchronized CompletionStage<byte[]> issued() {
		if (this.closed) {
			return CompletableFuture.failedFuture(closedException());
		}
		if (this.lease != null) {
			return CompletableFuture.completedFuture(this.lease);
		}
		if (this.failure != null) {
			return CompletableFuture.failedFuture(this.errors.notConnected(this.failure));
		}
		if (this.waiting == null) {
			this.waiting = new ArrayList<>();
			schedule(0);
		}
		CompletableFuture<byte[]> waiter = new CompletableFuture<>();
		this.waiting.add(waiter);
		return waiter;
	}

	/** Reports a lease that was rejected, or whose server may have changed. */
	synchronized void lost(byte[] lease) {
		if (this.lease != lease || this.closed) {
			return;
		}
		this.lease = null;
		this.failures = 0;
		this.waiting = new ArrayList<>();
		schedule(0);
	}

	void close() {
		List<CompletableFuture<byte[]>> abandoned;
		synchronized (this) {
			this.closed = true;
			this.lease = null;
			abandoned = takeWaiting();
		}
		abandoned.forEach((waiter) -> waiter.completeExceptionally(closedException()));
	}

	private void schedule(long millis) {
		try {
			this.timer.schedule(this::attempt, millis, TimeUnit.MILLISECONDS);
		}
		catch (RejectedExecutionException ex) {
			logger.trace("Node '{}' is closed", this.node, ex);
		}
	}

	private void attempt() {
		byte[] before;
		synchronized (this) {
			if (this.closed) {
				return;
			}
			before = this.last;
		}
		CompletionStage<byte[]> attempt;
		try {
			attempt = this.desk.issue(before);
		}
		catch (Exception ex) {
			attempt = CompletableFuture.failedFuture(ex);
		}
		attempt.whenComplete((issued, error) -> {
			if (error != null) {
				down(error);
			}
			else {
				up(issued);
			}
		});
	}

	private void up(byte[] issued) {
		List<CompletableFuture<byte[]>> waiters;
		synchronized (this) {
			if (this.closed) {
				return;
			}
			if (this.failure != null) {
				logger.info("Node '{}' is connected again", this.node);
			}
			this.lease = issued;
			this.last = issued;
			this.failure = null;
			waiters = takeWaiting();
		}
		waiters.forEach((waiter) -> waiter.complete(issued));
	}

	private void down(Throwable error) {
		List<CompletableFuture<byte[]>> waiters;
		synchronized (this) {
			if (this.closed) {
				return;
			}
			if (this.failure == null) {
				logger.warn("{}. Retrying", this.errors.notConnected(error).getMessage());
			}
			this.failure = error;
			waiters = takeWaiting();
			schedule(pause(this.failures++));
		}
		waiters.forEach((waiter) -> waiter.completeExceptionally(this.errors.notConnected(error)));
	}

	private List<CompletableFuture<byte[]>> takeWaiting() {
		List<CompletableFuture<byte[]>> taken = this.waiting;
		this.waiting = null;
		return (taken != null) ? taken : List.of();
	}

	/**
	 * Doubles the delay, with a random part that spreads instances that lost a node at
	 * the same moment.
	 */
	private static long pause(int failures) {
		long pause = ExponentialBackoff.delay(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures);
		return pause / 2 + ThreadLocalRandom.current().nextLong(pause / 2 + 1);
	}

	private NodeUnavailableException closedException() {
		return new NodeUnavailableException("node '" + this.node + "' is closed", null);
	}

	/** Issuer of leases; may block. */
	interface Desk {

		/**
		 * Issues a lease.
		 * @param before the previous lease, which is used again if it is still valid
		 */
		CompletionStage<byte[]> issue(byte @Nullable [] before) throws Exception;

	}

}
