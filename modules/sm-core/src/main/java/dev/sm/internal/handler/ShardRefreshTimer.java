package dev.sm.internal.handler;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Timer that asks a handler for its shards while this instance is the service's
 * controller. Each call has a thread of its own, so that the timer outlives whatever the
 * handler does. Thread-safe.
 */
public final class ShardRefreshTimer implements Runnable, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(ShardRefreshTimer.class);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

	/**
	 * The maximum number of concurrent calls of the {@code @ShardIds} method. A call that
	 * hangs and ignores its interrupt holds a thread, and perhaps a connection.
	 */
	private static final int MAX_CALLS = 4;

	private final ShardManager manager;

	private final ShardingRuntime runtime;

	private final Duration interval;

	private final Duration timeout;

	private final Semaphore calls = new Semaphore(MAX_CALLS);

	private @Nullable Thread timer;

	private boolean closed;

	/**
	 * @param timeout how long the handler may take before it is interrupted
	 */
	public ShardRefreshTimer(ShardingRuntime runtime, String service, Duration interval, Duration timeout) {
		this.manager = runtime.manager(service);
		this.runtime = runtime;
		this.interval = interval;
		this.timeout = timeout;
	}

	/** Handles a change of the managers' data: there may be another controller. */
	@Override
	public synchronized void run() {
		boolean wanted = !this.closed
				&& this.manager.controller().filter(this.runtime.participantId()::equals).isPresent();
		if (wanted && this.timer == null) {
			Thread timer = Threads.create("sm-refresh-timer", this::refreshUntilInterrupted);
			timer.start();
			this.timer = timer;
		}
		else if (!wanted && this.timer != null) {
			this.timer.interrupt();
			this.timer = null;
		}
	}

	/** Undoes {@link #close()}. */
	public synchronized void open() {
		this.closed = false;
		run();
	}

	@Override
	public synchronized void close() {
		this.closed = true;
		run();
	}

	private void refreshUntilInterrupted() {
		Duration retryDelay = (RETRY_DELAY.compareTo(this.interval) < 0) ? RETRY_DELAY : this.interval;
		try {
			while (true) {
				boolean refreshed = refresh();
				Duration pause = refreshed ? this.interval : retryDelay;
				TimeUnit.NANOSECONDS.sleep(pause.toNanos());
			}
		}
		catch (InterruptedException ex) {
			// this instance is no longer the controller
		}
	}

	/** Runs one refresh, and returns whether it has succeeded in time. */
	private boolean refresh() throws InterruptedException {
		Refresh refresh = new Refresh();
		if (!start(refresh)) {
			return false;
		}
		if (!refresh.listed.await(this.timeout.toNanos(), TimeUnit.NANOSECONDS)) {
			refresh.scope.join().interrupt();
			logger.warn(
					"Service '{}': the @ShardIds method took more than {} ms and was interrupted. "
							+ "If it needs longer, raise 'sm.shards.handler-timeout'",
					this.manager.service(), this.timeout.toMillis());
			return false;
		}
		return refresh.succeeded.join();
	}

	private boolean start(Refresh refresh) {
		if (!this.calls.tryAcquire()) {
			logger.warn("Service '{}': the shards stay unchanged, because {} calls of the @ShardIds method hang. "
					+ "Give its query a timeout", this.manager.service(), MAX_CALLS);
			return false;
		}
		try {
			Threads.create("sm-refresh", refresh).start();
			return true;
		}
		catch (OutOfMemoryError ex) {
			// the JVM cannot start a thread at present
			this.calls.release();
			logFailure(ex);
			return false;
		}
	}

	private void logFailure(Throwable error) {
		if (error instanceof ShardManagerException) {
			logger.warn("{}", error.getMessage());
		}
		else {
			logger.warn("Service '{}': could not refresh the shards from the @ShardIds method", this.manager.service(),
					error);
		}
	}

	/**
	 * One refresh. Only the call of the handler can be interrupted, because storing many
	 * shards may take longer than its timeout. A result that comes late is still stored.
	 */
	private final class Refresh implements Runnable {

		private final CompletableFuture<InterruptScope> scope = new CompletableFuture<>();

		private final CountDownLatch listed = new CountDownLatch(1);

		private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();

		@Override
		public void run() {
			try {
				this.succeeded.complete(list().getAsBoolean());
			}
			catch (RuntimeException | Error ex) {
				this.succeeded.complete(false);
				logFailure(ex);
			}
			finally {
				ShardRefreshTimer.this.calls.release();
			}
		}

		private BooleanSupplier list() {
			try (InterruptScope open = InterruptScope.open()) {
				this.scope.complete(open);
				return ShardRefreshTimer.this.runtime.listShards(ShardRefreshTimer.this.manager.service());
			}
			finally {
				this.listed.countDown();
			}
		}

	}

}
