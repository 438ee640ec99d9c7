package dev.sm.internal.coordination.consul;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watch on Consul, which sends one blocking query after the other until it is closed or
 * finds a gap. Runs on one thread.
 */
final class ConsulWatch implements Watch, Runnable {

	private static final Logger logger = LoggerFactory.getLogger(ConsulWatch.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(250);

	private final ConsulConnection connection;

	private final ConsulView view;

	private final String encoded;

	private final WatchListener listener;

	private final Object monitor = new Object();

	/** The thread while it waits for a response; guarded by the monitor. */
	private @Nullable Thread waiting;

	private boolean askAgain;

	/** The index for the next blocking query; 0 for an immediate response. */
	private long index;

	/** Why the watch cannot start; reported on another thread. */
	private @Nullable String beginning;

	private boolean denied;

	private volatile boolean closed;

	ConsulWatch(ConsulConnection connection, ConsulView view, WatchListener listener) {
		this.connection = connection;
		this.view = view;
		this.encoded = ConsulKeys.encode(view.prefix());
		this.listener = listener;
	}

	void start() {
		if (this.connection.isClosed()) {
			return;
		}
		this.beginning = this.view.isKnown() ? null : begin();
		this.connection.start(this);
	}

	private @Nullable String begin() {
		try {
			ConsulCalls calls = this.connection.calls();
			long revision = new ConsulReads(calls).revision(this.view.prefix());
			ConsulResponse response = calls.ask("watch", true, (api) -> api.list(this.encoded));
			return this.view.begin(entries(calls, response), response.index(), revision);
		}
		catch (CoordinationException ex) {
			return "the beginning could not be read: " + ex.getMessage();
		}
	}

	@Override
	public void run() {
		try {
			if (this.beginning != null) {
				gap(this.beginning);
			}
			while (!this.closed) {
				poll();
			}
		}
		finally {
			this.connection.forget(this);
		}
	}

	private void poll() {
		try {
			ConsulCalls calls = this.connection.waits();
			ConsulResponse response = await(calls);
			if (response != null && !this.closed) {
				// also if it goes back: later changes were not reported yet
				this.index = Math.max(1, response.index());
				deliver(this.view.take(entries(calls, response), response.index()));
			}
		}
		catch (RuntimeException ex) {
			// whatever the response was, the watch continues
			if (!this.closed) {
				logger.debug("Lost the watch of '{}'. Reconnecting", this.view.prefix(), ex);
				this.index = 0;
				rest();
			}
		}
	}

	private @Nullable ConsulResponse await(ConsulCalls calls) {
		synchronized (this.monitor) {
			this.waiting = Thread.currentThread();
			if (this.askAgain) {
				this.index = 0;
				this.askAgain = false;
			}
		}
		try {
			long after = this.index;
			return calls.ask("watch", false,
					(api) -> (after > 0)
							? api.await(this.encoded, after, ConsulConnection.BLOCKING_QUERY_WAIT.toSeconds() + "s")
							: api.list(this.encoded));
		}
		catch (CoordinationException ex) {
			synchronized (this.monitor) {
				if (this.askAgain) {
					return null;
				}
			}
			throw ex;
		}
		finally {
			synchronized (this.monitor) {
				this.waiting = null;
				// of the interrupt that ended the wait, if there was one
				Thread.interrupted();
			}
		}
	}

	private List<Entry> entries(ConsulCalls calls, ConsulResponse response) {
		if (!response.isOk() && !response.isAbsent()) {
			if (response.isDenied() && !this.denied) {
				this.denied = true;
				logger.warn("The Consul token may not watch '{}': {}", this.view.prefix(), response.text());
			}
			throw calls.refused("watch", response);
		}
		return ConsulJson.entries(response, this.view.prefix());
	}

	private void deliver(ConsulView.Step step) {
		if (step.gap() != null) {
			gap(step.gap());
		}
		else if (!step.events().isEmpty()) {
			try {
				this.listener.onEvents(step.events(), step.revision());
			}
			catch (RuntimeException ex) {
				logger.error("Watch listener for '{}' failed and missed this event", this.view.prefix(), ex);
			}
		}
	}

	private void gap(String reason) {
		if (this.closed) {
			return;
		}
		this.closed = true;
		try {
			this.listener.onGap(reason);
		}
		catch (RuntimeException ex) {
			logger.error("Watch listener for '{}' failed", this.view.prefix(), ex);
		}
	}

	/**
	 * Waits until the next retry. {@link #askAgain()} does not shorten this, because the
	 * retry follows anyway.
	 */
	private void rest() {
		synchronized (this.monitor) {
			long end = System.nanoTime() + RETRY_DELAY.toNanos();
			for (long left = RETRY_DELAY.toMillis(); left > 0
					&& !this.closed; left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime())) {
				try {
					this.monitor.wait(left);
				}
				catch (InterruptedException ex) {
					// the store is being closed
					return;
				}
			}
		}
	}

	/** Cancels the current request, because its response may never arrive. */
	void askAgain() {
		synchronized (this.monitor) {
			this.askAgain = true;
			if (this.waiting != null) {
				this.waiting.interrupt();
			}
		}
	}

	@Override
	public void close() {
		this.closed = true;
		this.connection.forget(this);
		synchronized (this.monitor) {
			this.monitor.notifyAll();
			if (this.waiting != null) {
				this.waiting.interrupt();
			}
		}
	}

}
