package dev.sm.internal.coordination.etcd;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.Threads;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.grpc.Context;
import io.grpc.Deadline;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wrapper of the jetcd client, which adds a timeout to every request and replaces a
 * client whose server does not respond. By default, jetcd keeps a dead connection for 10
 * s and more, and waits up to two minutes before it looks for another server.
 * Thread-safe, and never blocks.
 */
final class EtcdConnection {

	private static final Logger logger = LoggerFactory.getLogger(EtcdConnection.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(100);

	private static final Duration WARN_AFTER = Duration.ofSeconds(5);

	private final EtcdCoordinationStore.Settings settings;

	private final Set<EtcdWatch> watches = ConcurrentHashMap.newKeySet();

	/** The requests in progress, which jetcd does not complete when it is closed. */
	private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();

	private final ScheduledExecutorService timer;

	private Deadline replaceAfter;

	private volatile Client client;

	/** Whether etcd works without authentication, although a user is configured. */
	private volatile boolean anonymous;

	/**
	 * Until when a missing response is not logged: the first requests during a busy start
	 * are slow.
	 */
	private volatile @Nullable Deadline warnAt;

	private volatile boolean warned;

	private volatile boolean closed;

	EtcdConnection(EtcdCoordinationStore.Settings settings) {
		this.settings = settings;
		this.client = EtcdClients.open(settings, false);
		this.replaceAfter = deadline();
		this.timer = Threads.scheduler("sm-etcd");
		// the client needs about a second to load, which overlaps with the application's
		// start
		this.timer.execute(this::warmUp);
		long probeIntervalMillis = settings.requestTimeout().toMillis();
		this.timer.scheduleWithFixedDelay(this::probe, probeIntervalMillis, probeIntervalMillis, TimeUnit.MILLISECONDS);
	}

	/** Never throws, because the timer would not run it again. */
	private void probe() {
		for (EtcdWatch watch : this.watches) {
			try {
				watch.probe();
			}
			catch (RuntimeException ex) {
				logger.debug("A watch of etcd at {} could not be probed", this.settings.endpoints(), ex);
			}
		}
	}

	private void warmUp() {
		Context.current()
			.withValue(EtcdCalls.DEADLINE, deadline())
			.run(() -> this.client.getKVClient().get(ByteSequence.from(new byte[] { '/' })));
	}

	private Deadline deadline() {
		return Deadline.after(this.settings.requestTimeout().toNanos(), TimeUnit.NANOSECONDS);
	}

	@SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
	<T> CompletableFuture<T> send(EtcdRequest<T> request) {
		CompletableFuture<T> result = new CompletableFuture<>();
		this.pending.add(result);
		result.whenComplete((response, failure) -> this.pending.remove(result));
		attempt(request, deadline(), result);
		return result;
	}

	private <T> void attempt(EtcdRequest<T> request, Deadline deadline, CompletableFuture<T> result) {
		if (this.closed) {
			result.completeExceptionally(closedException());
			return;
		}
		Client used = this.client;
		Context.current().withValue(EtcdCalls.DEADLINE, deadline).run(() -> {
			try {
				request.call().apply(used).whenComplete((response, failure) -> {
					if (failure == null) {
						responded();
						result.complete(response);
					}
					else {
						failed(request, deadline, result, used, EtcdFailure.of(failure));
					}
				});
			}
			catch (SessionLostException ex) {
				result.completeExceptionally(ex);
			}
			catch (RuntimeException ex) {
				failed(request, deadline, result, used, EtcdFailure.of(ex));
			}
		});
	}

	private void responded() {
		this.warnAt = null;
		if (this.warned) {
			this.warned = false;
			logger.info("Connected to etcd at {} again", this.settings.endpoints());
		}
	}

	private <T> void failed(EtcdRequest<T> request, Deadline deadline, CompletableFuture<T> result, Client used,
			EtcdFailure failure) {
		boolean otherLogin = switchLoginIfNeeded(failure);
		if (otherLogin) {
			replace(used);
		}
		else if (failure.isTimeout()) {
			replaceIfUnresponsive(used, failure);
		}
		boolean again = otherLogin || (request.repeatable() && failure.isUnavailable());
		if (!again || deadline.timeRemaining(TimeUnit.NANOSECONDS) < 2 * RETRY_DELAY.toNanos()
				|| !later(RETRY_DELAY, () -> attempt(request, deadline, result))) {
			result.completeExceptionally(exception(request, failure));
		}
	}

	private boolean switchLoginIfNeeded(EtcdFailure failure) {
		if (this.settings.username() == null) {
			return false;
		}
		if (failure.isAuthenticationDisabled()) {
			this.anonymous = true;
			return true;
		}
		if (failure.isTokenRefused()) {
			this.anonymous = false;
			return true;
		}
		return false;
	}

	/** Replaces a client whose server does not respond, unless it is still new. */
	@SuppressWarnings("ReferenceEquality")
	void replaceIfUnresponsive(Client unresponsive, EtcdFailure failure) {
		if (this.client != unresponsive || this.closed) {
			return;
		}
		synchronized (this) {
			if (!this.replaceAfter.isExpired()) {
				return;
			}
		}
		warnIfSilent(failure);
		replace(unresponsive);
	}

	private void warnIfSilent(EtcdFailure failure) {
		Deadline warnAt = this.warnAt;
		if (warnAt == null) {
			this.warnAt = Deadline.after(WARN_AFTER.toNanos(), TimeUnit.NANOSECONDS);
		}
		else if (warnAt.isExpired() && !this.warned) {
			this.warned = true;
			logger.warn("etcd at {} does not respond. Retrying ({})", this.settings.endpoints(), failure);
		}
	}

	/** Replaces a client. Its running requests may still finish. */
	@SuppressWarnings("ReferenceEquality")
	private void replace(Client old) {
		synchronized (this) {
			if (this.closed || this.client != old) {
				return;
			}
			this.client = EtcdClients.open(this.settings, this.anonymous);
			this.replaceAfter = deadline();
		}
		this.watches.forEach(EtcdWatch::restart);
		if (!later(this.settings.requestTimeout(), old::close)) {
			old.close();
		}
	}

	private RuntimeException exception(EtcdRequest<?> request, EtcdFailure failure) {
		if (this.closed) {
			return closedException();
		}
		if (request.sessionId() != null && failure.isLeaseNotFound()) {
			return new SessionLostException(request.sessionId());
		}
		String what = failure.isTimeout() ? "did not respond to '" + request.name() + "' within "
				+ this.settings.requestTimeout().toMillis() + " ms" : "failed '" + request.name() + "'";
		String who = failure.isLoginRefused() ? "user '" + this.settings.username() + "' was refused: " : "";
		String message = "etcd at " + this.settings.endpoints() + " " + what + ": " + who + failure;
		RuntimeException cause = failure.status().asRuntimeException();
		if (failure.isFull()) {
			return new StoreAccessException(message + ". Run 'etcdctl compact', 'etcdctl defrag --cluster' and "
					+ "'etcdctl alarm disarm', and start etcd with '--auto-compaction-retention=1h'", cause);
		}
		return failure.isAccessRefused() ? new StoreAccessException(message, cause)
				: new CoordinationException(message, cause);
	}

	private CoordinationException closedException() {
		return new CoordinationException("the etcd store of " + this.settings.endpoints() + " is closed");
	}

	/**
	 * Runs a task later, even if the store is closed meanwhile.
	 * @return whether it will run: not if the store is closed already
	 */
	boolean later(Duration delay, Runnable task) {
		try {
			this.timer.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
			return true;
		}
		catch (RejectedExecutionException ex) {
			return false;
		}
	}

	Client client() {
		return this.client;
	}

	void register(EtcdWatch watch) {
		this.watches.add(watch);
		if (this.closed) {
			watch.close();
		}
	}

	void forget(EtcdWatch watch) {
		this.watches.remove(watch);
	}

	void close() {
		synchronized (this) {
			this.closed = true;
		}
		this.watches.forEach(EtcdWatch::close);
		this.client.close();
		// Not shutdownNow(), because a scheduled task may still have to close a replaced
		// client.
		this.timer.shutdown();
		this.pending.forEach((result) -> result.completeExceptionally(closedException()));
	}

}
