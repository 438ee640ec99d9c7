package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.coordination.session.DuplicateParticipantException;
import dev.sm.internal.coordination.session.MembershipListener;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ForeignServiceException;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Runs the {@link OwnershipStateMachine} of one service. Any thread may {@linkplain #post
 * post} events. The event loop passes them to the machine in batches, performs the
 * actions that it returns, and publishes a {@link ServiceSnapshot} for other threads to
 * read.
 */
final class ServiceDriver implements MembershipListener {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	private static final Duration MIN_TICK_DELAY = Duration.ofMillis(1);

	private static final Duration TICK_DELAY_AFTER_FAILURE = Duration.ofMillis(200);

	/** How long handler calls wait for a thread before more threads are started. */
	private static final Duration THREAD_GROWTH_INTERVAL = Duration.ofMillis(10);

	/** The maximum time that the first request for the whole service waits. */
	private static final Duration FULL_SNAPSHOT_TIMEOUT = Duration.ofSeconds(1);

	/**
	 * The parts of a warning that throttling ignores, so that the same problem with a
	 * thousand shards does not log a thousand lines.
	 */
	private static final Pattern NAMES_AND_NUMBERS = Pattern.compile("'[^']*'|\\d+");

	private final OwnershipSettings settings;

	private final String service;

	private final EventLoop loop;

	private final OwnershipStateMachine machine;

	private final StoreActions storeActions;

	private final HandlerActions handlerActions;

	private final EventLoop.WakeUp wakeUp;

	private final EventLoop.WakeUp growth;

	private final Queue<ServiceEvent> inbox = new ConcurrentLinkedQueue<>();

	private final AtomicBoolean drainScheduled = new AtomicBoolean();

	private final Consumer<String> exit;

	private final Runnable changed;

	private final SessionWitness witness;

	private final ThrottledLogger failures = new ThrottledLogger(logger);

	private final ThrottledLogger warnings = new ThrottledLogger(logger, Duration.ofSeconds(10));

	private final CompletableFuture<Void> ready = new CompletableFuture<>();

	private final CompletableFuture<Void> stopped = new CompletableFuture<>();

	private volatile ServiceSnapshot published;

	private final CompletableFuture<Void> fullySynced = new CompletableFuture<>();

	private volatile boolean watchesAll;

	private volatile long watchesAllSinceNanos;

	private volatile boolean growthScheduled;

	ServiceDriver(CoordinationStore store, OwnershipSettings settings, ServiceSettings service,
			@Nullable ShardCallback callback, Offer offer, Executor executor, EventLoop loop, Consumer<String> exit,
			Runnable changed, SessionWitness witness) {
		this.witness = witness;
		this.settings = settings;
		this.service = service.service();
		this.loop = loop;
		this.exit = exit;
		this.changed = changed;
		ShardCallback handler = (callback != null) ? callback : ShardCallback.NONE;
		this.machine = new OwnershipStateMachine(settings, service, callback != null, handler.prepares(), offer,
				loop::nowNanos);
		this.storeActions = new StoreActions(store, this::post, this::refused);
		this.handlerActions = new HandlerActions(settings.participantId(), service, handler, executor, loop::nowNanos,
				this::post);
		this.wakeUp = loop.wakeUp(() -> processNow(new ServiceEvent.Tick()));
		this.growth = loop.wakeUp(this::grow);
		this.published = ServiceSnapshot.empty(service);
	}

	CompletableFuture<Void> ready() {
		return this.ready;
	}

	/**
	 * Hands off all shards.
	 * @return completes when that is done, or the state machine has stopped trying
	 */
	CompletableFuture<Void> stop(Duration budget) {
		post(new ServiceEvent.StopRequested(budget));
		return this.stopped;
	}

	void close() {
		this.loop.execute(this.storeActions::close);
	}

	@Override
	public void began(SessionValidity session) {
		processNow(new ServiceEvent.SessionBegan(session, System.currentTimeMillis()));
	}

	/**
	 * Fails the start, because the store has rejected the credentials. After the start
	 * this has no effect: requests are retried, since the permission may come back.
	 */
	@Override
	public void refused(StoreAccessException refusal) {
		this.ready.completeExceptionally(refusal);
	}

	@Override
	public void expired(SessionValidity session) {
		this.handlerActions.expire(session);
	}

	@Override
	public void ended(SessionValidity session, String reason) {
		if (!this.stopped.isDone()) {
			processNow(new ServiceEvent.SessionEnded(session.id(), reason));
		}
	}

	/** Returns the current snapshot without reading more from the store. */
	ServiceSnapshot published() {
		return this.published;
	}

	/**
	 * Returns a snapshot of the whole service. The first call waits for it for a moment;
	 * from then on the instance follows the whole service.
	 */
	ServiceSnapshot awaitFullSnapshot() {
		ServiceSnapshot known = this.published;
		if (known.isFull()) {
			return known;
		}
		watchAll();
		if (!this.loop.isCurrent()) {
			Futures.await(this.fullySynced,
					FULL_SNAPSHOT_TIMEOUT.minusNanos(this.loop.nowNanos() - this.watchesAllSinceNanos));
		}
		return this.published;
	}

	/** Follows the whole service from now on. */
	synchronized void watchAll() {
		if (!this.watchesAll) {
			this.watchesAllSinceNanos = this.loop.nowNanos();
			this.watchesAll = true;
			post(new ServiceEvent.WatchAll());
		}
	}

	long lateDrops() {
		return this.handlerActions.lateDrops();
	}

	Map<String, ManagedShard> owned() {
		return this.machine.owned();
	}

	/**
	 * Queues an event for the event loop. While handler calls are waiting for a thread,
	 * their starts and results are collected and processed together, instead of one step
	 * each.
	 */
	void post(ServiceEvent event) {
		this.inbox.add(event);
		boolean ofCall = event instanceof ServiceEvent.InvocationStarted
				|| event instanceof ServiceEvent.InvocationDone;
		if (ofCall && this.handlerActions.hasQueuedCalls() && this.growthScheduled) {
			// The scheduled call of grow() drains the inbox.
			return;
		}
		if (this.drainScheduled.compareAndSet(false, true)) {
			this.loop.execute(this::drainInbox);
		}
	}

	private void processNow(ServiceEvent event) {
		this.inbox.add(event);
		drainInbox();
	}

	private void drainInbox() {
		this.drainScheduled.set(false);
		List<ServiceEvent> events = new ArrayList<>();
		for (ServiceEvent event = this.inbox.poll(); event != null; event = this.inbox.poll()) {
			events.add(event);
		}
		if (!events.isEmpty()) {
			step(events);
		}
	}

	private void step(List<ServiceEvent> events) {
		Duration minDelay = MIN_TICK_DELAY;
		try {
			List<ServiceAction> actions = this.machine.on(events, this.loop.nowNanos());
			if (actions.stream().anyMatch(ServiceAction.Publish.class::isInstance)) {
				publish();
			}
			actions.forEach(this::performSafely);
		}
		catch (RuntimeException ex) {
			this.failures.failed("The state machine of service '" + this.service + "'", ex);
			minDelay = TICK_DELAY_AFTER_FAILURE;
		}
		finally {
			this.wakeUp.set(this.machine.wakeUpAtNanos(), minDelay.toNanos());
		}
		if (!this.growthScheduled && this.handlerActions.hasQueuedCalls()) {
			growLater();
		}
	}

	private void growLater() {
		this.growthScheduled = true;
		this.growth.set(OptionalLong.of(this.loop.nowNanos() + THREAD_GROWTH_INTERVAL.toNanos()), 0);
	}

	private void grow() {
		this.growthScheduled = false;
		boolean waiting = this.handlerActions.grow(this.loop.nowNanos());
		drainInbox();
		if (waiting && !this.growthScheduled) {
			growLater();
		}
	}

	private void performSafely(ServiceAction action) {
		try {
			perform(action);
		}
		catch (RuntimeException ex) {
			this.failures
				.failed("The action " + action.getClass().getSimpleName() + " of service '" + this.service + "'", ex);
		}
	}

	private void perform(ServiceAction action) {
		if (this.storeActions.perform(action) || this.handlerActions.perform(action)) {
			return;
		}
		if (action instanceof ServiceAction.Notify notify) {
			log(notify);
		}
		else if (action instanceof ServiceAction.Ready) {
			publish();
			this.ready.complete(null);
		}
		else if (action instanceof ServiceAction.Duplicate) {
			this.ready
				.completeExceptionally(new DuplicateParticipantException(this.settings.participantId(), this.service));
		}
		else if (action instanceof ServiceAction.Foreign foreign) {
			this.ready.completeExceptionally(new ForeignServiceException(this.service, foreign.owner(),
					this.settings.application(), ServiceKeys.of(this.settings.prefix(), this.service).application()));
		}
		else if (action instanceof ServiceAction.Exit exit) {
			this.exit.accept(exit.reason());
		}
		else if (action instanceof ServiceAction.Stopped) {
			this.stopped.complete(null);
		}
	}

	private void log(ServiceAction.Notify notify) {
		LoggingEventBuilder event = (notify.level() == Level.WARN)
				? this.warnings.atLevel(Level.WARN, NAMES_AND_NUMBERS.matcher(notify.message()).replaceAll(""))
				: logger.atLevel(notify.level());
		event.log("Service '{}', participant '{}': {}", this.service, this.settings.participantId(), notify.message());
	}

	/** Publishes the addresses of sessions that were confirmed meanwhile. */
	void sessionsConfirmed() {
		this.published = this.published.confirmedBy(this.witness);
		this.changed.run();
	}

	private void publish() {
		this.published = this.machine.snapshot().confirmedBy(this.witness);
		if (this.published.isFull() && this.watchesAll) {
			this.fullySynced.complete(null);
		}
		this.changed.run();
	}

}
