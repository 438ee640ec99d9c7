package dev.sm.internal.ownership.runtime;

import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.coordination.session.DuplicateParticipantException;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.coordination.session.SessionDriver;
import dev.sm.internal.ownership.ForeignServiceException;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.Assert;

/**
 * The entry point to shard ownership, one for each application instance. It owns the
 * session with the coordination store, and for each service a {@link ShardManager} and a
 * {@link ServiceDriver}. The session and all drivers share one event loop, which never
 * blocks. Handlers run on the executor, and listeners on a second loop.
 * <p>
 * Callbacks are {@linkplain #register registered} first. Then the runtime is
 * {@linkplain #start started}, and at the end it {@linkplain #handOff hands off} its
 * shards and {@linkplain #stop stops}. Thread-safe.
 */
public final class ShardingRuntime implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	private final CoordinationStore store;

	private final OwnershipSettings settings;

	private final Executor handlerExecutor;

	private final Map<String, ServiceSettings> services = new ConcurrentSkipListMap<>();

	private final Map<String, DefaultShardManager> managers = new ConcurrentSkipListMap<>();

	private final Map<String, ShardCallback> callbacks = new ConcurrentHashMap<>();

	/** The callbacks for services without a handler, should this instance join them. */
	private final Map<String, ShardCallback> onDemand = new ConcurrentHashMap<>();

	/** The services whose shards the application has asked to own. */
	private final Set<String> demanded = new HashSet<>();

	private final List<ChangeNotifier> listeners = new CopyOnWriteArrayList<>();

	private EventLoop changes = new EventLoop("sm-changes");

	private volatile EventLoop loop = new EventLoop("sm-ownership");

	private volatile SessionDriver sessionDriver;

	private volatile CompletableFuture<Void> ready = new CompletableFuture<>();

	private final CompletableFuture<String> exited = new CompletableFuture<>();

	private volatile Map<String, ServiceDriver> running = Map.of();

	private volatile SessionWitness witness = SessionWitness.NONE;

	private volatile Map<String, String> unreachablePeers = Map.of();

	private @Nullable URI address;

	private volatile Stage stage = Stage.NEW;

	private volatile long readyAtNanos;

	private volatile Offer.Stage startup = Offer.Stage.READY;

	private boolean closed;

	/**
	 * Creates a runtime that does nothing before it is {@linkplain #start started}.
	 * @param store the coordination store; it is not closed by the runtime
	 * @param services the services in which it participates, by distinct names
	 * @param handlerExecutor runs handlers; should not reject work, and should have as
	 * many threads as there may be slow handlers running concurrently
	 */
	public ShardingRuntime(CoordinationStore store, OwnershipSettings settings, List<ServiceSettings> services,
			Executor handlerExecutor) {
		this.store = store;
		this.settings = settings;
		this.handlerExecutor = handlerExecutor;
		this.sessionDriver = new SessionDriver(store, settings.sessionTtl(), this.loop);
		services.forEach(this::addService);
	}

	/** Uses only the addresses that a witness confirms. Call it before the start. */
	public void trust(SessionWitness witness) {
		this.witness = witness;
		witness.addListener(
				() -> this.loop.execute(() -> this.running.values().forEach(ServiceDriver::sessionsConfirmed)));
	}

	public CoordinationStore store() {
		return this.store;
	}

	public String prefix() {
		return this.settings.prefix();
	}

	/**
	 * Makes this instance participate in one more service, before the start.
	 * @param parent the service whose drains also apply to it
	 */
	public synchronized void addService(ServiceSettings service, String parent) {
		Assert.state(this.stage == Stage.NEW, "services must be added before the start");
		addService(service);
		Objects.requireNonNull(this.managers.get(parent))
			.drainAlso(Objects.requireNonNull(this.managers.get(service.service())));
	}

	private void addService(ServiceSettings service) {
		String name = service.service();
		if (this.services.put(name, service) != null) {
			throw new IllegalArgumentException("service '" + name + "' must be named only once");
		}
		UserRequestWriter userRequests = new UserRequestWriter(this.store, this.settings, service);
		ShardRefresh refresh = new ShardRefresh(name, () -> shards(name), userRequests.batch(),
				() -> refreshEnded(name));
		this.managers.put(name, new DefaultShardManager(service, () -> this.running.get(name), userRequests, refresh,
				() -> participate(name), this::manager));
	}

	/**
	 * Registers the callback for the shards of a service. Without one, this instance
	 * participates in the service but holds none of its shards.
	 * @throws IllegalStateException if the runtime was started, or the service has a
	 * callback
	 * @throws IllegalArgumentException if this instance does not participate in the
	 * service
	 */
	public synchronized void register(String service, ShardCallback callback) {
		Assert.isTrue(this.services.containsKey(service), () -> notInService(service));
		Assert.state(this.stage == Stage.NEW, "callbacks must be registered before the start");
		if (this.callbacks.putIfAbsent(service, callback) != null) {
			throw new IllegalStateException("service '" + service + "' has a callback already");
		}
	}

	/**
	 * Registers a callback that counts only once the application asks to
	 * {@linkplain ShardManager#participate() participate}.
	 */
	public void registerOnDemand(String service, ShardCallback callback) {
		this.onDemand.put(service, callback);
	}

	/** Whether this instance may own shards of any service. */
	public synchronized boolean mayOwn() {
		return !this.callbacks.isEmpty() || !this.demanded.isEmpty();
	}

	public synchronized boolean mayOwn(String service) {
		return this.callbacks.containsKey(service) || this.demanded.contains(service);
	}

	/**
	 * Whether neither this instance nor any known one can own shards of a service. That
	 * is common: every application has a service with its name, even if it uses only jobs
	 * or a cache.
	 */
	public boolean isUnused(String service) {
		return !mayOwn(service) && manager(service).known().map((known) -> known.participants().isEmpty()).orElse(true);
	}

	/**
	 * Tells the controllers how far the application has started. Until it is ready, this
	 * instance gets shards only if no instance at a later stage can take them.
	 */
	public synchronized void setStartupStage(Offer.Stage stage) {
		this.startup = stage;
		this.running.forEach((service, driver) -> driver.post(new ServiceEvent.Offered(offer(service))));
	}

	/**
	 * Records that the application is about to call a keyed method, which needs an owner.
	 * This advances the stage from {@code LOADING} to {@code CALLING}, and keeps a later
	 * one: the application may have become ready meanwhile.
	 */
	public synchronized void markCalling() {
		setStartupStage((this.startup == Offer.Stage.LOADING) ? Offer.Stage.CALLING : this.startup);
	}

	/** Returns how far the application has started. */
	public Offer.Stage startupStage() {
		return this.startup;
	}

	private Offer offer(String service) {
		Offer offer = this.callbacks.getOrDefault(service, ShardCallback.NONE).offered();
		return new Offer(offer.shards(), offer.lastResort(), this.startup);
	}

	private @Nullable Collection<ShardSpec> shards(String service) throws Exception {
		ShardCallback callback = this.callbacks.get(service);
		return (callback != null) ? callback.shards() : null;
	}

	private void refreshEnded(String service) {
		ServiceDriver driver = this.running.get(service);
		if (driver != null) {
			driver.post(new ServiceEvent.RefreshEnded());
		}
	}

	/**
	 * Asks a service's handler for its shards, and returns the step that stores the
	 * changes and tells whether it could store all. Unlike
	 * {@link ShardManager#refresh()}, this compares with the instance's copy of the store
	 * if it has one, so that a periodic refresh without changes reads nothing there.
	 */
	public BooleanSupplier listShards(String service) {
		return Objects.requireNonNull(this.managers.get(service)).listShards();
	}

	/**
	 * Adds a listener that is called when a manager has a new assignment or description.
	 * @param listener is called on a thread for listeners, once for all changes since its
	 * last call
	 */
	public synchronized void addListener(Runnable listener) {
		this.listeners.add(new ChangeNotifier(this.changes, listener));
	}

	private void changed() {
		this.listeners.forEach(ChangeNotifier::changed);
	}

	/**
	 * Starts to register and to acquire shards. Returns immediately.
	 * @param address the address for requests to this instance's shards, which is known
	 * only once the web server has its port, or {@code null} if it serves none
	 * @throws IllegalStateException if the runtime is running, or has ended for good
	 */
	public synchronized void start(@Nullable URI address) {
		boolean running = this.stage != Stage.NEW && this.stage != Stage.STOPPED;
		boolean endedForGood = this.closed || this.exited.isDone();
		if (running || endedForGood) {
			throw new IllegalStateException("sm is running, or has ended for good; create a new application context");
		}
		if (this.stage == Stage.STOPPED) {
			resetForRestart();
		}
		this.stage = Stage.RUNNING;
		this.address = address;
		this.demanded.forEach(this::registerDemanded);
		Map<String, ServiceDriver> drivers = new TreeMap<>();
		this.services.keySet().forEach((name) -> drivers.put(name, newDriver(name)));
		this.running = drivers;
		// Ask for the whole service before the drivers start, so that it has been read by
		// the time this instance is ready.
		drivers.forEach((name, driver) -> {
			if (Objects.requireNonNull(this.managers.get(name)).needsFullSnapshot()) {
				driver.watchAll();
			}
		});
		CompletableFuture<Void> session = new CompletableFuture<>();
		this.sessionDriver.addListener((validity) -> {
			// The drivers are notified after this listener. Complete in a later task, so
			// that the instance is not ready before they have the session.
			this.loop.execute(() -> session.complete(null));
		});
		drivers.values().forEach(this.sessionDriver::addListener);
		drivers.values().forEach((driver) -> driver.post(new ServiceEvent.Start()));
		this.sessionDriver.start();
		CompletableFuture<Void> ready = this.ready;
		drivers.values().forEach((driver) -> driver.ready().exceptionally((error) -> fail(ready, error)));
		CompletableFuture.allOf(session, Futures.each(drivers.values(), ServiceDriver::ready)).thenRun(() -> {
			this.readyAtNanos = this.loop.nowNanos();
			ready.complete(null);
		});
	}

	/**
	 * Replaces the event loops and the session driver that a stop has closed. To other
	 * instances, this looks like the restart of a process.
	 */
	private void resetForRestart() {
		this.loop = new EventLoop("sm-ownership");
		this.changes = new EventLoop("sm-changes");
		this.listeners.replaceAll((listener) -> listener.copyFor(this.changes));
		this.sessionDriver = new SessionDriver(this.store, this.settings.sessionTtl(), this.loop);
		this.ready = new CompletableFuture<>();
	}

	private ServiceDriver newDriver(String service) {
		return new ServiceDriver(this.store, this.settings.withAddress(this.address),
				Objects.requireNonNull(this.services.get(service)), this.callbacks.get(service), offer(service),
				this.handlerExecutor, this.loop, this::exit, this::changed, this.witness);
	}

	/** Replaces a driver that only observes a service by one that participates. */
	private synchronized void participate(String service) {
		ServiceDriver observer = this.running.get(service);
		if (!this.demanded.add(service) || this.stage != Stage.RUNNING || !registerDemanded(service)) {
			return;
		}
		Map<String, ServiceDriver> drivers = new TreeMap<>(this.running);
		ServiceDriver driver = newDriver(service);
		drivers.put(service, driver);
		this.running = drivers;
		if (observer != null) {
			observer.stop(Duration.ZERO).thenRun(observer::close);
		}
		this.sessionDriver.addListener(driver);
		driver.post(new ServiceEvent.Start());
	}

	private boolean registerDemanded(String service) {
		return this.callbacks.putIfAbsent(service, this.onDemand.getOrDefault(service, ShardCallback.NONE)) == null;
	}

	/**
	 * Waits until this instance has a session and is registered in all its services.
	 * @throws dev.sm.internal.coordination.session.DuplicateParticipantException if
	 * another live instance has its id
	 * @throws ForeignServiceException if it would own shards of another application
	 * @throws StoreAccessException if the store rejects this instance's credentials
	 * @throws ShardManagerException if the store was not reached in time
	 */
	public void awaitReady(Duration timeout) {
		try {
			this.ready.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			Throwable cause = Futures.unwrap(ex);
			if (cause instanceof DuplicateParticipantException || cause instanceof ForeignServiceException
					|| cause instanceof StoreAccessException) {
				throw (RuntimeException) cause;
			}
			throw notReady(Futures.reason(ex), ex);
		}
		catch (TimeoutException ex) {
			String error = status().lastError();
			throw notReady("not within " + timeout.toMillis() + " ms" + ((error != null) ? ": " + error : ""), ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw notReady("interrupted", ex);
		}
	}

	/**
	 * Completes with the reason when this instance has ended its session for good,
	 * because a drop has timed out and the service's {@link DropTimeoutPolicy} requires
	 * it.
	 */
	public CompletionStage<String> exited() {
		return this.exited.minimalCompletionStage();
	}

	/**
	 * Hands off all shards, and returns when that is done. The session stays, and this
	 * instance goes on following the other owners, until it is {@linkplain #stop
	 * stopped}. If the budget is used up first, the session ends immediately, and so
	 * fences the remaining shards.
	 */
	public void handOff(Duration budget) {
		if (!advanceTo(Stage.HANDED_OFF) || budget.isZero()) {
			return;
		}
		Duration handoffBudget = budget.minus(ShutdownPhases.reserve(budget));
		if (!Futures.await(Futures.each(this.running.values(), (driver) -> driver.stop(handoffBudget)),
				handoffBudget)) {
			logger.warn("Participant '{}' could not hand off all shards within {} ms", this.settings.participantId(),
					handoffBudget.toMillis());
			stop(ShutdownPhases.reserve(budget));
		}
	}

	/**
	 * Hands off all shards unless that was done, ends the session and stops the thread.
	 * Returns when that is done or the budget is used up. Has no effect if the runtime is
	 * stopped. It may start again once this has returned.
	 */
	public void stop(Duration budget) {
		long deadlineNanos = this.loop.nowNanos() + budget.toNanos();
		handOff(budget);
		if (!advanceTo(Stage.STOPPED)) {
			return;
		}
		Futures.await(this.sessionDriver.stop().toCompletableFuture(),
				Duration.ofNanos(deadlineNanos - this.loop.nowNanos()));
		this.running.values().forEach(ServiceDriver::close);
		this.ready.completeExceptionally(new ShardManagerException(Kind.UNAVAILABLE, "stopped"));
		this.loop.close(Math.max(deadlineNanos - this.loop.nowNanos(), 0));
		this.changes.close();
	}

	/** Stops without a handoff: ends the session and releases all shards. */
	@Override
	public void close() {
		synchronized (this) {
			this.closed = true;
		}
		stop(Duration.ZERO);
	}

	/**
	 * Returns the manager of a service; also before the start.
	 * @throws ShardManagerException if this instance does not participate in the service
	 */
	public ShardManager manager(String service) {
		ShardManager manager = this.managers.get(service);
		if (manager == null) {
			throw new ShardManagerException(Kind.NOT_FOUND, notInService(service));
		}
		return manager;
	}

	/** The managers of all services, sorted by name. */
	public Map<String, ShardManager> managers() {
		return Collections.unmodifiableMap(this.managers);
	}

	/**
	 * The number of fixed shards that each service is configured with on this instance.
	 */
	public Map<String, Integer> configuredCounts() {
		return this.services.values()
			.stream()
			.collect(Collectors.toMap(ServiceSettings::service, ServiceSettings::count));
	}

	public String participantId() {
		return this.settings.participantId();
	}

	public Set<String> services() {
		return Collections.unmodifiableSet(this.services.keySet());
	}

	/**
	 * Returns the state of the session, without calling the store. It stays invalid once
	 * a drop has timed out under the policy {@code EXIT}.
	 */
	public MembershipStatus status() {
		MembershipStatus status = this.sessionDriver.status();
		String reason = this.exited.getNow("");
		return reason.isEmpty() ? status : new MembershipStatus(false, status.sessionId(), reason);
	}

	/**
	 * Returns how many shards of a service were dropped here so late after the end of a
	 * session that another instance may have owned them already.
	 */
	public long lateDrops(String service) {
		ServiceDriver driver = this.running.get(service);
		return (driver != null) ? driver.lateDrops() : 0;
	}

	public ServiceSettings settings(String service) {
		return Objects.requireNonNull(this.services.get(service), () -> notInService(service));
	}

	/**
	 * Tells the participants of services which instances this one cannot call.
	 * @param peers their descriptions by their sessions
	 */
	public void reportUnreachable(Set<String> services, Map<String, String> peers) {
		if (!peers.equals(this.unreachablePeers)) {
			this.unreachablePeers = peers;
			ServiceEvent event = new ServiceEvent.PeersUnreachable(peers.keySet());
			services.forEach((name) -> Objects.requireNonNull(this.running.get(name)).post(event));
		}
	}

	public Map<String, String> unreachablePeers() {
		return this.unreachablePeers;
	}

	/** Whether this instance gives up shards, because most others cannot call it. */
	public boolean isEvacuated() {
		return this.running.values().stream().anyMatch((driver) -> driver.published().isUnreachable(participantId()));
	}

	/** Returns the current driver of a service, or {@code null} before the start. */
	@Nullable ServiceDriver driver(String service) {
		return this.running.get(service);
	}

	Stage stage() {
		return this.stage;
	}

	/** Whether {@link #awaitReady} would still have to wait. */
	boolean isStarting() {
		return !this.ready.isDone();
	}

	boolean becameReadyWithin(Duration period) {
		return this.loop.nowNanos() - this.readyAtNanos < period.toNanos();
	}

	boolean isRefreshing(String service) {
		return Objects.requireNonNull(this.managers.get(service)).isRefreshing();
	}

	Duration requestTimeout() {
		return this.settings.requestTimeout();
	}

	/** Moves on to a stage, or returns false if it was reached or passed already. */
	private synchronized boolean advanceTo(Stage next) {
		if (this.stage.compareTo(next) >= 0) {
			return false;
		}
		this.stage = next;
		return true;
	}

	private void exit(String reason) {
		if (this.exited.complete(reason)) {
			logger.error("Participant '{}' closed its session: {}", this.settings.participantId(), reason);
			this.sessionDriver.stop();
		}
	}

	private static @Nullable Void fail(CompletableFuture<Void> ready, Throwable error) {
		ready.completeExceptionally(Futures.unwrap(error));
		return null;
	}

	private ShardManagerException notReady(String reason, Exception cause) {
		return new ShardManagerException(Kind.UNAVAILABLE, "participant '" + this.settings.participantId()
				+ "' could not register in the coordination store: " + reason, cause);
	}

	private String notInService(String service) {
		return "this instance takes part in the services " + services() + ", not in '" + service + "'";
	}

	enum Stage {

		NEW, RUNNING, HANDED_OFF, STOPPED

	}

}
