package dev.sm.internal.coordination.jdbc;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import org.jspecify.annotations.Nullable;

/**
 * The few connections of the store. Logins run on threads of their own, so one that takes
 * longer than a request serves a later request. An expired connection works until its
 * replacement is there, because the server or the application's pool may have no other.
 * Thread-safe.
 */
final class ConnectionPool implements AutoCloseable {

	/** Two requests can be blocked, and one more connection renews and polls. */
	private static final int SIZE = 3;

	/** Also counts those that are being opened or closed. */
	private static final int MAX_CONNECTIONS = SIZE + 1;

	private static final Duration LOGIN_RETRY_DELAY = Duration.ofMillis(500);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);

	private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

	/** The request timeouts after which a login or a request counts as stuck. */
	private static final int STUCK = 4;

	private final Callable<StoreConnection> source;

	private final long timeout;

	private final Deque<StoreConnection> idle = new ArrayDeque<>();

	/** The connections in use, each with the time since when. */
	private final Map<StoreConnection, Long> busy = new HashMap<>();

	private int logins;

	private int closing;

	private int waitingRenewals;

	private long nextLogin = System.nanoTime();

	private @Nullable CoordinationException loginFailure;

	private boolean closed;

	ConnectionPool(Callable<StoreConnection> source, Duration timeout) {
		this.source = source;
		this.timeout = timeout.toNanos();
	}

	/**
	 * Waits for a connection, which the caller must {@linkplain #release release}.
	 * @param renewal whether to go before all other requests
	 */
	synchronized StoreConnection take(Deadline deadline, boolean renewal) {
		this.waitingRenewals += renewal ? 1 : 0;
		try {
			while (!this.closed) {
				maintain();
				if (!this.idle.isEmpty() && (renewal || this.waitingRenewals == 0)) {
					StoreConnection connection = this.idle.pop();
					this.busy.put(connection, System.nanoTime());
					return connection;
				}
				// ends early, so that the caller gets this reason and not a bare timeout
				long left = deadline.left().toNanos() - this.timeout / 10;
				boolean refused = this.loginFailure instanceof StoreAccessException && this.logins == 0
						&& open().findAny().isEmpty();
				if (refused || left <= 0) {
					throw noConnection();
				}
				TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, CHECK_INTERVAL.toNanos()));
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			this.waitingRenewals -= renewal ? 1 : 0;
			notifyAll();
		}
		throw new CoordinationException("the coordination database is closed");
	}

	private CoordinationException noConnection() {
		if (this.loginFailure != null && this.busy.isEmpty()) {
			return this.loginFailure;
		}
		return new CoordinationException("the coordination database did not respond in time: " + (this.busy.isEmpty()
				? "the application's DataSource has not yet opened a connection" : "earlier statements still run"));
	}

	private Stream<StoreConnection> open() {
		return Stream.concat(this.idle.stream(), this.busy.keySet().stream());
	}

	private void maintain() {
		long now = System.nanoTime();
		this.busy.replaceAll((connection, since) -> {
			if (now - since < STUCK * this.timeout) {
				return since;
			}
			// the network timeout ends reads only
			start(connection::abort);
			return now;
		});
		closeExpired();
		boolean wanted = this.idle.isEmpty() ? this.busy.size() < SIZE && open().noneMatch(StoreConnection::isBorrowed)
				: this.idle.getFirst().isExpired();
		if (wanted && now - this.nextLogin >= 0 && open().count() + this.logins + this.closing < MAX_CONNECTIONS) {
			// A login cannot be cancelled. If it hangs, a later one may still succeed.
			this.nextLogin = now + this.timeout * ((this.logins == 0) ? 1 : STUCK);
			this.logins++;
			start(this::login);
		}
	}

	private void closeExpired() {
		boolean replaced = open().anyMatch((connection) -> !connection.isExpired());
		for (StoreConnection connection : List.copyOf(this.idle)) {
			if (connection.isExpired() && (replaced || this.idle.size() > 1)) {
				discard(connection);
			}
		}
	}

	private void login() {
		StoreConnection connection = null;
		CoordinationException failure = null;
		try {
			connection = this.source.call();
		}
		catch (Exception | LinkageError ex) {
			failure = Failures.translate(ex);
		}
		finally {
			loggedIn(connection, failure);
		}
	}

	private synchronized void loggedIn(@Nullable StoreConnection connection, @Nullable CoordinationException failure) {
		this.logins--;
		this.loginFailure = failure;
		this.nextLogin = System.nanoTime() + ((connection != null) ? 0 : LOGIN_RETRY_DELAY.toNanos());
		if (connection != null) {
			open().filter((other) -> other.isBorrowed() || connection.isBorrowed()).forEach(StoreConnection::expire);
			release(connection);
		}
		notifyAll();
	}

	synchronized void release(StoreConnection connection) {
		this.busy.remove(connection);
		this.idle.push(connection);
		if (this.closed) {
			discard(connection);
		}
		closeExpired();
		notifyAll();
	}

	/**
	 * Releases a connection after a failure. All connections are replaced: they lead to
	 * the same server, which may no longer be the primary.
	 * @param broken whether the connection is of no use until then
	 */
	synchronized void failed(StoreConnection connection, boolean broken) {
		open().forEach(StoreConnection::expire);
		if (!broken) {
			release(connection);
			return;
		}
		Long since = this.busy.remove(connection);
		if (since != null && System.nanoTime() - since >= this.timeout) {
			// after a silence, each of the others would cost a request its whole time
			List.copyOf(this.idle).forEach(this::discard);
		}
		discard(connection);
	}

	private void discard(StoreConnection connection) {
		this.idle.remove(connection);
		this.closing++;
		start(() -> {
			connection.close();
			synchronized (this) {
				this.closing--;
				notifyAll();
			}
		});
	}

	/** Starts a thread that inherits no tenant or other routing key from the caller. */
	static void start(Runnable task) {
		Thread thread = new Thread(null, task, "sm-store-connection", 0, false);
		thread.setDaemon(true);
		thread.start();
	}

	/** Waits briefly, so that the application's pool has its connection back. */
	@Override
	public synchronized void close() {
		this.closed = true;
		List.copyOf(this.idle).forEach(this::discard);
		notifyAll();
		long end = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
		try {
			while (this.closing + this.busy.size() > 0 && end - System.nanoTime() > 0) {
				TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
