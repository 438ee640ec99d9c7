package dev.sm.internal.handler;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.concurrent.Threads;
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

	/** Calls that ignore their interrupt keep a thread, and perhaps a connection. */
	private static final int MAX_CALLS = 4;

	private final ShardManager manager;

	private final String participantId;

	private final Duration interval;

	private final Duration timeout;

	private final Semaphore calls = new Semaphore(MAX_CALLS);

	private @Nullable Thread timer;

	private boolean closed;

	/**
	 * @param timeout how long a refresh may take before it is interrupted
	 */
	public ShardRefreshTimer(ShardManager manager, String participantId, Duration interval, Duration timeout) {
		this.manager = manager;
		this.participantId = participantId;
		this.interval = interval;
		this.timeout = timeout;
	}

	/** Handles a change of the managers' data: there may be another controller. */
	@Override
	public synchronized void run() {
		boolean wanted = !this.closed && this.manager.controller().filter(this.participantId::equals).isPresent();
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

	private boolean refresh() throws InterruptedException {
		FutureTask<Boolean> call = new FutureTask<>(this.manager::refresh, true);
		try {
			if (start(call)) {
				return call.get(this.timeout.toNanos(), TimeUnit.NANOSECONDS);
			}
			logger.warn("Service '{}': the shards stay unchanged, because {} calls of the @ShardIds method hang. "
					+ "Give its query a timeout", this.manager.service(), MAX_CALLS);
		}
		catch (TimeoutException ex) {
			call.cancel(true);
			logger.warn(
					"Service '{}': the refresh from the @ShardIds method took more than {} ms and was interrupted. "
							+ "If it needs longer, raise 'sm.shards.handler-timeout'",
					this.manager.service(), this.timeout.toMillis());
		}
		catch (ExecutionException | RuntimeException | Error ex) {
			if (ex.getCause() instanceof ShardManagerException known) {
				logger.warn("{}", known.getMessage());
			}
			else {
				logger.warn("Service '{}': could not refresh the shards from the @ShardIds method",
						this.manager.service(), ex);
			}
		}
		return false;
	}

	private boolean start(Runnable call) {
		if (!this.calls.tryAcquire()) {
			return false;
		}
		try {
			Threads.create("sm-refresh", () -> {
				call.run();
				this.calls.release();
			}).start();
			return true;
		}
		catch (OutOfMemoryError ex) {
			// the JVM cannot start a thread at present
			this.calls.release();
			throw ex;
		}
	}

}
