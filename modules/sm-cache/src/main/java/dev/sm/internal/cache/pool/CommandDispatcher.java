package dev.sm.internal.cache.pool;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

import dev.sm.cache.CacheCodecException;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.CacheListener.Outcome;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.NodeCircuitOpenException;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.NodeProbes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.replication.FailedEvictions;
import dev.sm.internal.cache.replication.MissedWriteRepair.Deleter;
import dev.sm.internal.cache.replication.ReadReplicaRouter;
import dev.sm.internal.cache.replication.Redundancy;
import dev.sm.internal.cache.replication.ReplicaContext;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.replication.Route;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.OperationCounter;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.TimeoutQueue;
import dev.sm.internal.concurrent.TimeoutScheduler;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests of one pool to its nodes, enforces the timeout, and reports each
 * result to the node's circuit breaker and to the metrics. A command goes directly to its
 * key's node, unless the key is migrating or a {@link Route} serves it: the replicas, the
 * failover pool or a read replica.
 * <p>
 * Thread-safe. A blocking caller decodes the response on its own thread. For an
 * asynchronous caller, the thread that delivers the response does.
 */
public final class CommandDispatcher {

	private static final Logger logger = LoggerFactory.getLogger(CommandDispatcher.class);

	private final String pool;

	private final long timeoutNanos;

	private final NodeExceptionTranslator failures;

	private final PoolTimer timer;

	private final CacheListener listener;

	private volatile boolean closed;

	private final MigratingRequest.Context migration;

	private final NodeProbes probes;

	/** The replicas or the failover pool, or {@code null} if the pool has neither. */
	private final @Nullable Redundancy redundancy;

	private final Route readReplicas;

	private final ReplicaContext context;

	private final List<FailedEvictions> failedEvictions = new CopyOnWriteArrayList<>();

	private @Nullable FailedEvictions failedKeys;

	private final AtomicBoolean unreadableLogged = new AtomicBoolean();

	private final AtomicInteger replacements = new AtomicInteger();

	private final MultiKeyDispatcher multi = new MultiKeyDispatcher(this);

	public CommandDispatcher(PoolSettings settings, PoolTimer timer, CacheListener listener,
			MigratingRequest.Context migration, @Nullable Function<ReplicaContext, Redundancy> redundancy) {
		this.migration = migration;
		this.pool = settings.name();
		this.timeoutNanos = settings.timeout().toNanos();
		this.failures = new NodeExceptionTranslator(this.pool, settings.timeout());
		this.timer = timer;
		this.listener = listener;
		this.readReplicas = new ReadReplicaRouter(this.timeoutNanos, timer.clock(), this::recordNode);
		this.probes = new NodeProbes(this.pool, timer.later(), timer.clock(), this.timeoutNanos, () -> this.closed,
				this::onRecovered);
		this.context = new ReplicaContext(this.pool, Utf8.bytes(settings.placement().keyPrefix()),
				settings.scansOnlyOwnKeys(), settings.replicas(), this.timeoutNanos, timer.later(), timer.clock(),
				() -> this.closed, this::recordNode, listener);
		this.redundancy = (redundancy != null) ? redundancy.apply(this.context) : null;
	}

	/** Starts to repair the nodes that missed writes before the last restart. */
	public void start() {
		if (this.redundancy != null) {
			this.redundancy.start();
		}
	}

	public @Nullable FailoverPool failover() {
		return (this.redundancy instanceof FailoverPool failover) ? failover : null;
	}

	/** Creates a list of failed evictions, and tells it when a node recovers. */
	public FailedEvictions newFailedEvictions(@Nullable Deleter deleter) {
		FailedEvictions evictions = new FailedEvictions(this.context, deleter);
		this.failedEvictions.add(evictions);
		return evictions;
	}

	/** Returns the pool's failed evictions of keys. The first call creates the list. */
	public synchronized FailedEvictions failedKeys(Deleter deleter) {
		if (this.failedKeys == null) {
			// A replica is repaired on its own, so that it need not wait for a quorum.
			this.failedKeys = newFailedEvictions((replicas() != null) ? null : deleter);
		}
		return this.failedKeys;
	}

	/** Whether moves from before an abort may still be unfinished. */
	boolean isSettling(long migrationId) {
		return this.migration.hooks().isSettling(migrationId);
	}

	public NodeExceptionTranslator failures() {
		return this.failures;
	}

	public MultiKeyDispatcher multi() {
		return this.multi;
	}

	/** Returns the timeout of an operation, in nanoseconds. */
	long timeoutNanos() {
		return this.timeoutNanos;
	}

	TopologyHistory topologies() {
		return this.migration.topologies();
	}

	/** Sends a request and waits for the response. */
	public <R, T> T await(SingleKeyRequest<R, T> request) {
		NodeExceptionTranslator.checkMayWait(request::describe);
		long startedAtNanos = nowNanos();
		InFlightRequest<R> sent = send(request);
		PoolNode node = sent.node();
		try {
			R response = sent.future().get(this.timeoutNanos, TimeUnit.NANOSECONDS);
			record(node, request.operation(), null, startedAtNanos);
			return request.converter().apply(response);
		}
		catch (ExecutionException ex) {
			record(node, request.operation(), ex, startedAtNanos);
			throw this.failures.translate(request.describe(), node.id(), ex);
		}
		catch (TimeoutException ex) {
			record(node, request.operation(), ex, startedAtNanos);
			throw this.failures.timedOut(request.describe(), node.id());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw this.failures.interrupted(request.describe(), node.id());
		}
		finally {
			sent.endWhenDone();
		}
	}

	/** Sends a request without waiting for the response. */
	public <R, T> CompletableFuture<T> async(SingleKeyRequest<R, T> request) {
		return async(request, topologies().acquire());
	}

	/**
	 * Sends a request only if nothing but its key's node is involved: no migration, no
	 * replica and no failover pool.
	 * @param suitable tests that node
	 * @return the result, or {@code null} if nothing was sent
	 */
	public <R, T> @Nullable CompletableFuture<T> asyncIfDirect(SingleKeyRequest<R, T> request,
			Predicate<PoolNode> suitable) {
		Topology topology = topologies().acquire();
		try {
			PoolNode node = request.node(topology);
			if (this.redundancy != null || route(node, request.operation()) != null || moves(topology, request, node)
					|| !suitable.test(node)) {
				return null;
			}
			topology.inFlight().begin();
			return async(request, topology);
		}
		finally {
			topology.inFlight().end();
		}
	}

	private <R, T> CompletableFuture<T> async(SingleKeyRequest<R, T> request, Topology acquired) {
		long startedAtNanos = nowNanos();
		InFlightRequest<R> sent = send(request, acquired);
		PendingRequest<R, T> pending = new PendingRequest<>(this, request, sent, startedAtNanos);
		sent.future().whenComplete(pending);
		scheduleTimeout(pending);
		return pending;
	}

	/**
	 * Returns the deadline of an asynchronous operation. Deadlines are only checked once
	 * per tick, so it is up to one tick early, to keep within the timeout.
	 */
	long deadlineNanos(long startedAtNanos) {
		return startedAtNanos + Math.max(this.timeoutNanos - TimeoutScheduler.TICK_NANOS, this.timeoutNanos / 2);
	}

	/** Returns the time in nanoseconds. */
	public long nowNanos() {
		return this.timer.clock().getAsLong();
	}

	/** Returns a globally unique name without spaces. */
	public String nextUniqueName() {
		return this.timer.nextUniqueName();
	}

	/** Runs a task after a delay, on a thread that must not be blocked. */
	public void later(long nanos, Runnable task) {
		this.timer.later().run(nanos, task);
	}

	/** Like {@link #later}, but drops the task as soon as a future completes. */
	public void unlessDone(CompletableFuture<?> future, long nanos, Runnable task) {
		this.timer.later().unlessDone(future, nanos, task);
	}

	/**
	 * Records the result of a command that went directly to its node. A route records its
	 * own results, because only it knows which nodes it has used.
	 */
	void record(PoolNode node, PoolOperation operation, @Nullable Throwable failure, long startedAtNanos) {
		if (route(node, operation) == null) {
			recordNode(node, operation, failure, startedAtNanos);
		}
	}

	/**
	 * Returns the route that serves an operation, or {@code null} if it goes directly to
	 * the node.
	 */
	private @Nullable Route route(PoolNode node, PoolOperation operation) {
		if (this.redundancy != null && !operation.addressesOneNode() && this.redundancy.serves(node, operation)) {
			return this.redundancy;
		}
		return this.readReplicas.serves(node, operation) ? this.readReplicas : null;
	}

	@SuppressWarnings("ReferenceEquality")
	private void recordNode(PoolNode node, PoolOperation operation, @Nullable Throwable failure, long startedAtNanos) {
		Outcome outcome = (failure != null) ? NodeExceptionTranslator.outcome(failure) : Outcome.SUCCESS;
		long nowNanos = nowNanos();
		if (outcome == Outcome.UNAVAILABLE) {
			if (!node.bulkhead().respondedSince(startedAtNanos)) {
				recordUnavailable(node, NodeExceptionTranslator.reason(Objects.requireNonNull(failure)), nowNanos);
			}
		}
		else if (outcome != Outcome.REFUSED) {
			node.setUp(true);
			node.bulkhead().onSuccess(nowNanos);
		}
		if (this.listener != CacheListener.NONE) {
			this.listener.onCommand(this.pool, node.id(), operation.label(), outcome, nowNanos - startedAtNanos);
		}
	}

	private void recordUnavailable(PoolNode node, String why, long nowNanos) {
		node.setUp(false);
		if (!this.closed && node.bulkhead().onError(why, nowNanos)) {
			logger.warn("Opened the circuit breaker of node '{}' in pool '{}': {}", node.id(), this.pool,
					node.bulkhead().reason());
			this.listener.onEvent(this.pool, node.id(), Event.OPENED);
			if (this.redundancy != null) {
				this.replacements.incrementAndGet();
				this.redundancy.onNodeDown(node);
			}
			this.probes.startProbing(node);
		}
	}

	private void onRecovered(PoolNode node) {
		this.listener.onEvent(this.pool, node.id(), Event.CLOSED);
		// Guarantee C6: retries are suspended while the circuit breaker is open. Resume
		// them, or the node would keep serving entries whose eviction has failed.
		this.failedEvictions.forEach((evictions) -> evictions.onNodeRecovered(node));
		if (this.redundancy != null) {
			this.redundancy.onNodeRecovered(node);
		}
	}

	/** Returns how often replicas or a failover pool have taken over from a node. */
	public int replacements() {
		return this.replacements.get();
	}

	/** Returns the replicas, if the pool is replicated. */
	public @Nullable Replicas replicas() {
		return (this.redundancy instanceof Replicas replicas) ? replicas : null;
	}

	/**
	 * Pings a node. An error response also counts as a response; the future never fails.
	 */
	CompletableFuture<Boolean> probe(PoolNode node) {
		long startedAtNanos = nowNanos();
		return async(
				SingleKeyRequest.to(PoolOperation.PING, node, new NodeCommand.Ping(), null, (response) -> response))
			.exceptionally((failure) -> isErrorResponse(Futures.unwrap(failure).getCause()))
			.whenComplete((responded, failure) -> this.probes.recordProbe(node, responded, startedAtNanos));
	}

	private static boolean isErrorResponse(@Nullable Throwable cause) {
		return cause != null && NodeExceptionTranslator.responded(cause);
	}

	/** Makes an asynchronous request time out at its deadline. */
	void scheduleTimeout(TimeoutQueue.Expiring expiring) {
		if (!expiring.isDone()) {
			this.timer.add(expiring);
		}
	}

	/**
	 * Reports a value that this version of the application cannot decode, and therefore
	 * loads again.
	 */
	public void reportUnreadable(String node, CacheCodecException reason) {
		this.listener.onEvent(this.pool, node, Event.UNREADABLE);
		if (this.unreadableLogged.compareAndSet(false, true)) {
			logger.info(
					"Pool '{}' has values that this release cannot read, and reloads them"
							+ " (logged once; see 'unreadable' in sm.cache.node.events): {}",
					this.pool, reason.getMessage());
		}
	}

	/** Reports a caller that loads for itself, although another load may be running. */
	public void reportUnsharedLoad(String node) {
		this.listener.onEvent(this.pool, node, Event.UNSHARED);
	}

	/** Rejects all requests from now on. */
	void close() {
		this.closed = true;
		this.failedEvictions.forEach(FailedEvictions::onPoolClosed);
	}

	/**
	 * Sends a request, but neither enforces the timeout nor translates failures. The
	 * caller must end the returned request once its future has completed.
	 */
	public <R> InFlightRequest<R> send(SingleKeyRequest<R, ?> request) {

		return send(request, topologies().acquire());
	}

	private <R> InFlightRequest<R> send(SingleKeyRequest<R, ?> request, Topology acquired) {
		try {
			PoolNode node = request.node(acquired);
			return send(node, moves(acquired, request, node) ? request.routingKey() : null, request.operation(),
					request.command(), request.fence(), acquired.inFlight());
		}
		catch (RuntimeException ex) {
			acquired.inFlight().end();
			throw ex;
		}
	}

	private boolean moves(Topology topology, SingleKeyRequest<?, ?> request, PoolNode node) {
		byte[] routingKey = request.routingKey();
		return routingKey != null && topologies().needsMigrationCheck(topology, routingKey, node);
	}

	/**
	 * Sends a command to the node of its keys, or on the route that serves them.
	 * @param migratingKey the key, if it may be on two nodes, or {@code null}
	 * @param inFlight the counter in which the caller has begun this operation. Either
	 * this method or the returned request ends it
	 */
	<R> InFlightRequest<R> send(PoolNode node, byte @Nullable [] migratingKey, PoolOperation operation,
			NodeCommand<R> command, @Nullable Fence fence, OperationCounter inFlight) {
		if (this.closed) {
			return endedAfter(node, CompletableFuture.failedFuture(this.failures.closed()), inFlight);
		}
		if (migratingKey != null) {
			// A migrating request counts each of its attempts separately.
			inFlight.end();
			return new InFlightRequest<>(node, sendMigrating(node, migratingKey, command, fence), null);
		}
		if (operation == PoolOperation.PING) {
			// A ping changes nothing, so no migration needs to wait for it. It bypasses
			// the circuit breaker, because its response is what closes the breaker.
			inFlight.end();
			return new InFlightRequest<>(node, node.send(command, fence), null);
		}
		Route route = route(node, operation);
		if (route != null) {
			return endedAfter(node, route.execute(node, operation, command, fence), inFlight);
		}
		// Guarantee C5: each node has its own circuit breaker and permits. Without them,
		// requests for a slow or dead node would pile up, and use the threads and memory
		// that requests for the other nodes need.
		if (!node.bulkhead().tryAcquirePermission()) {
			return endedAfter(node, refused(node), inFlight);
		}
		return new InFlightRequest<>(node, (this.redundancy instanceof FailoverPool failover)
				? failover.sendToNode(node, command, fence) : node.send(command, fence), inFlight);
	}

	private static <R> InFlightRequest<R> endedAfter(PoolNode node, CompletableFuture<R> response,
			OperationCounter inFlight) {
		response.whenComplete((value, failure) -> inFlight.end());
		return new InFlightRequest<>(node, response, null);
	}

	private <R> CompletableFuture<R> sendMigrating(PoolNode node, byte[] routingKey, NodeCommand<R> command,
			@Nullable Fence fence) {
		if (node.bulkhead().open()) {
			return refused(node);
		}
		long deadlineNanos = nowNanos() + this.timeoutNanos;
		return new MigratingRequest<>(this.migration, routingKey, command, fence, deadlineNanos).start();
	}

	private static <R> CompletableFuture<R> refused(PoolNode node) {
		return CompletableFuture.failedFuture(new NodeCircuitOpenException(node.bulkhead().reason()));
	}

}
