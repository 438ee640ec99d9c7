package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Driver of this instance's session. It executes the actions of
 * {@link SessionStateMachine} and notifies listeners when a session begins and ends.
 * Thread-safe.
 * <p>
 * Renewals have a thread of their own, so they never wait for listeners or for logging.
 * But if the event loop hangs, other instances must get the shards: after
 * {@link #STUCK_AFTER} (or three times the TTL, if that is longer) the driver ends the
 * session until the loop responds again.
 */
public final class SessionDriver {

	private static final Logger logger = LoggerFactory.getLogger(SessionDriver.class);

	private static final Duration MIN_TICK_DELAY = Duration.ofMillis(1);

	private static final Duration TICK_DELAY_AFTER_FAILURE = Duration.ofMillis(200);

	/** How long the event loop may be busy before the session is ended. */
	public static final Duration STUCK_AFTER = Duration.ofMinutes(1);

	private final CoordinationStore store;

	private final EventLoop loop;

	private final long stuckAfterNanos;

	private final EventLoop renewals = new EventLoop("sm-session");

	private final SessionStateMachine machine;

	private final EventLoop.WakeUp wakeUp;

	private final ThrottledLogger failures = new ThrottledLogger(logger);

	private final List<MembershipListener> listeners = new CopyOnWriteArrayList<>();

	private final Map<String, Session> sessions = new ConcurrentHashMap<>();

	private final AtomicReference<@Nullable CompletableFuture<Void>> stopped = new AtomicReference<>();

	private CompletableFuture<?> opening = CompletableFuture.completedFuture(null);

	private CompletableFuture<Void> closing = CompletableFuture.completedFuture(null);

	private boolean stopping;

	private boolean ended;

	private @Nullable Long probedAtNanos;

	private boolean stuck;

	private volatile @Nullable String lastError = "not started";

	private volatile @Nullable SessionValidity validity;

	private volatile @Nullable Long respondedAtNanos;

	/** Why the last session ended, until the log has the refusal of a new one. */
	private final AtomicReference<@Nullable String> endReason = new AtomicReference<>();

	/**
	 * Creates a driver that does nothing before it is started.
	 * @param store the coordination store; it is not closed
	 * @param loop the thread on which listeners are called; it is not closed
	 */
	public SessionDriver(CoordinationStore store, Duration ttl, EventLoop loop) {
		this(store, ttl, loop, STUCK_AFTER);
	}

	SessionDriver(CoordinationStore store, Duration ttl, EventLoop loop, Duration stuckAfter) {
		this.store = store;
		this.loop = loop;
		this.stuckAfterNanos = Math.max(stuckAfter.toNanos(), 3 * ttl.toNanos());
		this.machine = new SessionStateMachine(ttl);
		this.wakeUp = this.renewals.wakeUp(() -> step(new SessionEvent.Tick()));
	}

	/** Adds a listener. It is notified immediately if there is a session. */
	public void addListener(MembershipListener listener) {
		this.renewals.execute(() -> {
			this.listeners.add(listener);
			this.machine.session()
				.filter((validity) -> validity.checkValidAt(this.loop.nowNanos()))
				.ifPresent(
						(validity) -> this.loop.execute(() -> notifySafely(listener, (each) -> each.began(validity))));
		});
	}

	/** Opens a session and renews it; opens a new one whenever it ends. */
	public void start() {
		post(new SessionEvent.Start());
	}

	/**
	 * Closes the session and opens no other.
	 * @return completes when the store has responded
	 */
	public CompletionStage<Void> stop() {
		CompletableFuture<Void> stopped = new CompletableFuture<>();
		CompletableFuture<Void> before = this.stopped.compareAndExchange(null, stopped);
		if (before != null) {
			return before;
		}
		this.renewals.execute(() -> {
			this.stopping = true;
			step(new SessionEvent.Stop());
			// a session that is being opened must be closed too
			this.opening.whenComplete(
					(opened, ignored) -> this.renewals.execute(() -> this.closing.whenComplete((result, error) -> {
						stopped.complete(null);
						this.renewals.close();
					})));
		});
		return stopped;
	}

	/** Never calls the store. */
	public MembershipStatus status() {
		SessionValidity validity = this.validity;
		boolean valid = validity != null && validity.checkValidAt(this.loop.nowNanos());
		Long respondedAtNanos = this.respondedAtNanos;
		String sessionId = (validity != null) ? validity.id() : null;
		Duration silence = (respondedAtNanos != null) ? Duration.ofNanos(this.loop.nowNanos() - respondedAtNanos)
				: null;
		return new MembershipStatus(valid, sessionId, this.lastError, silence);
	}

	private void post(SessionEvent event) {
		this.renewals.execute(() -> step(event));
	}

	private void step(SessionEvent event) {
		Duration minDelay = MIN_TICK_DELAY;
		List<SessionAction> actions = List.of();
		try {
			actions = this.machine.on(event, this.loop.nowNanos());
		}
		catch (RuntimeException ex) {
			this.failures.failed("The session's state machine", ex);
			minDelay = TICK_DELAY_AFTER_FAILURE;
		}
		this.validity = this.machine.session().orElse(null);
		this.lastError = this.machine.lastError();
		actions.forEach(this::performSafely);
		this.wakeUp.set(this.machine.wakeUpAtNanos(), minDelay.toNanos());
		if (this.validity != null) {
			probeLoop();
		}
	}

	/**
	 * Checks with every step whether the event loop responds, and ends the session if it
	 * does not for too long.
	 */
	private void probeLoop() {
		long nowNanos = this.loop.nowNanos();
		if (this.probedAtNanos == null) {
			this.probedAtNanos = nowNanos;
			this.loop.execute(() -> this.renewals.execute(this::loopResponded));
		}
		else if (nowNanos - this.probedAtNanos - this.stuckAfterNanos >= 0) {
			this.stuck = true;
			step(new SessionEvent.Suspend("the thread of this instance's ownership has not responded for "
					+ TimeUnit.NANOSECONDS.toSeconds(nowNanos - this.probedAtNanos) + " s"));
		}
	}

	private void loopResponded() {
		this.probedAtNanos = null;
		if (this.stuck && !this.stopping) {
			step(new SessionEvent.Start());
		}
		this.stuck = false;
	}

	private void performSafely(SessionAction action) {
		try {
			perform(action);
		}
		catch (RuntimeException ex) {
			this.failures.failed("The session's action " + action.getClass().getSimpleName(), ex);
		}
	}

	private void perform(SessionAction action) {
		if (action instanceof SessionAction.Open open) {
			open(open.ttl());
		}
		else if (action instanceof SessionAction.Renew renew) {
			renew(renew.sessionId());
		}
		else if (action instanceof SessionAction.Close close) {
			close(close.sessionId());
		}
		else if (action instanceof SessionAction.Began began) {
			began(began.session());
		}
		else if (action instanceof SessionAction.Ended ended) {
			ended(ended.session(), ended.reason());
		}
	}

	private void began(SessionValidity validity) {
		this.sessions.keySet().retainAll(Set.of(validity.id()));
		List<MembershipListener> current = List.copyOf(this.listeners);
		boolean again = this.ended;
		this.loop.execute(() -> {
			if (again) {
				logger.info("Session '{}' began: the coordination store has recovered", validity.id());
			}
			else {
				logger.debug("Session '{}' began", validity.id());
			}
			current.forEach((listener) -> notifySafely(listener, (each) -> each.began(validity)));
		});
	}

	private void ended(SessionValidity validity, String reason) {
		this.ended = true;
		this.endReason.set(reason);
		List<MembershipListener> current = List.copyOf(this.listeners);
		current.forEach((listener) -> notifySafely(listener, (each) -> each.expired(validity)));
		Level level = this.stopping ? Level.DEBUG : Level.WARN;
		Long respondedAtNanos = this.respondedAtNanos;
		Object silenceMillis = (respondedAtNanos != null)
				? TimeUnit.NANOSECONDS.toMillis(this.loop.nowNanos() - respondedAtNanos) : "?";
		this.loop.execute(() -> {
			logger.atLevel(level)
				.log("Session '{}' has ended: {}; the coordination store last responded {} ms ago", validity.id(),
						reason, silenceMillis);
			current.forEach((listener) -> notifySafely(listener, (each) -> each.ended(validity, reason)));
		});
	}

	private void open(Duration ttl) {
		long sentAtNanos = this.loop.nowNanos();
		this.opening = Futures.send(() -> this.store.openSession(ttl)).whenComplete((session, error) -> {
			if (error == null) {
				this.respondedAtNanos = this.loop.nowNanos();
				this.sessions.put(session.id(), session);
				post(new SessionEvent.Opened(session.id(), session.ttl(), sentAtNanos));
			}
			else {
				if (Futures.unwrap(error) instanceof StoreAccessException refusal) {
					refused(refusal);
				}
				post(new SessionEvent.OpenFailed(Futures.reason(error)));
			}
		}).toCompletableFuture();
	}

	private void refused(StoreAccessException refusal) {
		this.listeners.forEach((listener) -> notifySafely(listener, (each) -> each.refused(refusal)));
		String logged = this.endReason.getAndSet(null);
		String reason = Futures.reason(refusal);
		if (logged != null && !logged.contains(reason)) {
			this.loop.execute(() -> logger.warn("Cannot open a new session: {}", reason));
		}
	}

	private void renew(String sessionId) {
		Session session = this.sessions.get(sessionId);
		if (session == null) {
			post(new SessionEvent.Lost(sessionId));
			return;
		}
		long sentAtNanos = this.loop.nowNanos();
		Futures.send(session::renew).whenComplete((result, error) -> {
			if (error == null) {
				this.respondedAtNanos = this.loop.nowNanos();
				post(new SessionEvent.Renewed(sessionId, sentAtNanos));
			}
			else if (Futures.unwrap(error) instanceof SessionLostException) {
				post(new SessionEvent.Lost(sessionId));
			}
			else {
				post(new SessionEvent.RenewFailed(sessionId, Futures.reason(error)));
			}
		});
	}

	private void close(String sessionId) {
		this.sessions.remove(sessionId);
		this.closing = Futures.send(() -> this.store.endSession(sessionId)).toCompletableFuture();
	}

	private void notifySafely(MembershipListener listener, Consumer<MembershipListener> call) {
		try {
			call.accept(listener);
		}
		catch (RuntimeException ex) {
			this.failures.failed("A session listener", ex);
		}
	}

}
