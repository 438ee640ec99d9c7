package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.HistoryWatch;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.coordination.polling.PollingBackend.SessionState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the requests and the polling loop of a store. Renewals have a thread of their own,
 * so that no other request can delay them. Thread-safe.
 */
final class StorePoller {

	/** The maximum number of concurrent requests, besides a renewal and a poll. */
	private static final int MAX_CONCURRENT_REQUESTS = 2;

	private static final Logger logger = LoggerFactory.getLogger(StorePoller.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(50);

	/** The poll interval per instance that shares the store. */
	private static final Duration POLL_INTERVAL_PER_INSTANCE = Duration.ofMillis(10);

	private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(100);

	private static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(1);

	/** The poll interval while the server sends notifications. */
	private static final Duration NOTIFIED_POLL_INTERVAL = Duration.ofSeconds(5);

	/**
	 * How long polls are more frequent after a change, because changes often come in
	 * series.
	 */
	private static final Duration BUSY_PERIOD = Duration.ofSeconds(1);

	private static final int BUSY_FACTOR = 5;

	/** How long reads must fail before a warning. Most succeed when repeated. */
	private static final Duration WARN_AFTER = Duration.ofSeconds(2);

	private static final Duration CLOSE_WAIT = Duration.ofMillis(250);

	private final String name;

	private final GuardedBackend backend;

	private final Duration timeout;

	private final @Nullable Duration pollInterval;

	private final ExecutorService requests;

	private final ExecutorService renewals;

	private final ExecutorService threads;

	private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();

	private final ChangeFeed feed;

	private final SessionExpiry expiry = new SessionExpiry(System.nanoTime());

	private final Semaphore wakeUps = new Semaphore(0);

	/** Whether the server has sent a notification since the last poll. */
	private final AtomicBoolean notified = new AtomicBoolean();

	private final AtomicBoolean sessionsWanted = new AtomicBoolean();

	/** Read and written by the poll only. */
	private long changedAtNanos = System.nanoTime() - BUSY_PERIOD.toNanos();

	private volatile boolean closed;

	StorePoller(String name, PollingBackend backend, Duration timeout, @Nullable Duration pollInterval) {
		this.name = name;
		this.backend = new GuardedBackend(name, backend, this);
		this.timeout = timeout;
		this.pollInterval = pollInterval;
		this.requests = Threads.boundedPool(Threads.named("sm-store-request"), MAX_CONCURRENT_REQUESTS,
				Threads.IDLE_TIMEOUT);
		this.renewals = Threads.boundedPool(Threads.named("sm-store-renewal"), 1, Duration.ofMinutes(1));
		this.threads = Threads.cachedPool("sm-store-watch");
		this.feed = new ChangeFeed(name);
		this.threads.execute(this::poll);
		backend.listen(() -> {
			this.notified.set(true);
			wake();
		});
	}

	GuardedBackend backend() {
		return this.backend;
	}

	/** Sends a request whose failure does not matter. Returns immediately. */
	void send(Consumer<Deadline> request) {
		request("check", (deadline) -> {
			request.accept(deadline);
			return deadline;
		});
	}

	/** Reads the sessions soon. Returns immediately. */
	void readSessions() {
		this.sessionsWanted.set(true);
		wake();
	}

	/** Reports a gap to all watches. Returns immediately. */
	void endWatches() {
		this.feed.endWatches();
		wake();
	}

	<T> CompletableFuture<T> request(String what, Function<Deadline, T> request) {
		return submit(this.requests, what, request);
	}

	<T> CompletableFuture<T> renewal(Function<Deadline, T> request) {
		return submit(this.renewals, "renew", request);
	}

	@SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
	private <T> CompletableFuture<T> submit(ExecutorService executor, String what, Function<Deadline, T> request) {
		CompletableFuture<T> result = new CompletableFuture<>();
		this.pending.add(result);
		result.whenComplete((value, error) -> this.pending.remove(result));
		RequestDeadline deadline = new RequestDeadline();
		try {
			executor.execute(() -> run(request, deadline, result));
			CompletableFuture.delayedExecutor(this.timeout.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
				.execute(() -> result.completeExceptionally(new CoordinationException(
						this.name + " did not respond to '" + what + "' within " + this.timeout.toMillis() + " ms")));
		}
		catch (RejectedExecutionException ex) {
			result.completeExceptionally(closedException());
		}
		return result;
	}

	private <T> void run(Function<Deadline, T> request, RequestDeadline deadline, CompletableFuture<T> result) {
		if (result.isDone()) {
			return;
		}
		try {
			result.complete(request.apply(deadline));
		}
		catch (RuntimeException ex) {
			result.completeExceptionally(this.closed ? closedException() : ex);
		}
	}

	Watch watch(String prefix, long afterRevision, WatchListener listener) {
		HistoryWatch watch = new HistoryWatch(this.feed, this.threads, prefix, afterRevision, listener);
		if (!this.closed) {
			this.feed.join(watch);
			wake();
		}
		return watch;
	}

	/** Polls immediately, because there are new changes. */
	void wake() {
		this.wakeUps.release();
	}

	private void poll() {
		long intervalNanos = MIN_POLL_INTERVAL.toNanos();
		long pollAtNanos = System.nanoTime();
		boolean woken = false;
		// whether the server notifies of changes, and has not since the sessions were
		// read
		boolean idle = false;
		boolean reached = true;
		// False until a read has worked: the first connection may just be slow to open,
		// and the application's start reports a store that stays away.
		boolean hasRead = false;
		boolean mayWarn = false;
		long failingSinceNanos = pollAtNanos;
		while (!this.closed) {
			try {
				if (this.sessionsWanted.getAndSet(false) || this.backend.expectsConfirmations()
						|| System.nanoTime() - nextSessionsReadAtNanos(idle) >= 0) {
					expireSessions();
					hasRead = true;
					idle = true;
				}
				if (woken || System.nanoTime() - pollAtNanos >= 0) {
					intervalNanos = pollChanges(intervalNanos);
					pollAtNanos = System.nanoTime() + intervalNanos;
				}
				idle &= !woken && intervalNanos == NOTIFIED_POLL_INTERVAL.toNanos();
				reached = true;
				mayWarn = hasRead;
				long nowNanos = System.nanoTime();
				long waitNanos = Math.min(nextSessionsReadAtNanos(idle) - nowNanos, pollAtNanos - nowNanos);
				woken = awaitWakeUp(
						this.backend.expectsConfirmations() ? Math.min(waitNanos, RETRY_DELAY.toNanos()) : waitNanos);
			}
			catch (RuntimeException ex) {
				failingSinceNanos = reached ? System.nanoTime() : failingSinceNanos;
				reached = false;
				if (mayWarn && !this.closed && System.nanoTime() - failingSinceNanos >= WARN_AFTER.toNanos()) {
					logger.warn("Cannot read {}. Failed instances are not detected until this works: {}", this.name,
							ex.getMessage());
					mayWarn = false;
				}
				woken = awaitWakeUp(MIN_POLL_INTERVAL.toNanos());
			}
		}
	}

	/**
	 * Reads the changes.
	 * @return how long to wait before the next poll, in nanoseconds
	 */
	private long pollChanges(long previousIntervalNanos) {
		boolean notified = this.notified.getAndSet(false);
		boolean changed = this.feed.poll((revision) -> this.backend.changesAfter(revision, new RequestDeadline()));
		if (changed) {
			this.changedAtNanos = System.nanoTime();
		}
		// a change without a notification shows that notifications do not arrive
		if (notified || (previousIntervalNanos == NOTIFIED_POLL_INTERVAL.toNanos() && !changed)) {
			return NOTIFIED_POLL_INTERVAL.toNanos();
		}
		long intervalNanos = (this.pollInterval != null) ? this.pollInterval.toNanos() : Math.min(
				Math.max(POLL_INTERVAL_PER_INSTANCE.toNanos() * this.expiry.size(), MIN_POLL_INTERVAL.toNanos()),
				MAX_POLL_INTERVAL.toNanos());
		return (System.nanoTime() - this.changedAtNanos < BUSY_PERIOD.toNanos()) ? intervalNanos / BUSY_FACTOR
				: intervalNanos;
	}

	private long nextSessionsReadAtNanos(boolean idle) {
		return idle ? this.expiry.nextIdleReadAtNanos(this.backend::isOwn) : this.expiry.nextReadAtNanos();
	}

	private void expireSessions() {
		this.expiry.see(this.backend.sessions(new RequestDeadline()), System.nanoTime());
		for (SessionState session : this.expiry.takeOverdue(System.nanoTime())) {
			request("end session", (deadline) -> {
				this.backend.expireSession(session, deadline);
				wake();
				return session;
			});
		}
	}

	/** Waits for the next poll, and returns whether something has woken it early. */
	private boolean awaitWakeUp(long nanos) {
		try {
			boolean woken = this.wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
			this.wakeUps.drainPermits();
			return woken;
		}
		catch (InterruptedException ex) {
			// the store is being closed
			Thread.currentThread().interrupt();
			return false;
		}
	}

	private CoordinationException closedException() {
		return new CoordinationException(this.name + " is closed");
	}

	void close() {
		this.closed = true;
		this.feed.close();
		this.requests.shutdown();
		this.renewals.shutdown();
		this.threads.shutdownNow();
		this.pending.forEach((result) -> result.completeExceptionally(closedException()));
		// a pool warns of a connection that is closed in the middle of a poll
		Threads.awaitTermination(this.threads, CLOSE_WAIT);
		this.backend.close();
	}

	@Override
	public String toString() {
		return this.name;
	}

	/** Deadline that starts with the request. */
	private final class RequestDeadline implements Deadline {

		private final long deadlineNanos = System.nanoTime() + StorePoller.this.timeout.toNanos();

		@Override
		public Duration left() {
			return Duration.ofNanos(this.deadlineNanos - System.nanoTime());
		}

		@Override
		public boolean backOff() {
			if (StorePoller.this.closed || left().toNanos() <= 2 * RETRY_DELAY.toNanos()) {
				return false;
			}
			try {
				TimeUnit.NANOSECONDS.sleep(RETRY_DELAY.toNanos());
				return !StorePoller.this.closed;
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				return false;
			}
		}

	}

}
