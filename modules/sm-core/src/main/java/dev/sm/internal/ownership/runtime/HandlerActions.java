package dev.sm.internal.ownership.runtime;

import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Performs the actions that call the application's handler, for a {@link ServiceDriver}.
 * The calls run on other threads, because they may block, and their results are posted as
 * events. Actions must be performed on the event loop.
 */
final class HandlerActions {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	private final String participantId;

	private final ShardCallback callback;

	private final AddedShards shards;

	private final HandlerThreads threads;

	private final Executor executor;

	private final Consumer<ServiceEvent> post;

	private final Map<Long, Invocation> running = new ConcurrentHashMap<>();

	private final ThrottledLogger failures = new ThrottledLogger(logger);

	private final LoadMeasurements loads;

	HandlerActions(String participantId, ServiceSettings service, ShardCallback callback, Executor executor,
			LongSupplier clock, Consumer<ServiceEvent> post) {
		this.participantId = participantId;
		this.callback = callback;
		this.executor = executor;
		this.threads = new HandlerThreads(executor, service.handlerTimeout().dividedBy(4));
		this.shards = new AddedShards(callback, this.threads, clock);
		this.post = post;
		this.loads = new LoadMeasurements(callback, executor, clock, service.handlerTimeout().toNanos(),
				(shard, error) -> logFailure("measure", shard, error),
				(measured) -> post.accept(new ServiceEvent.LoadsMeasured(measured)));
	}

	/**
	 * Executes an action.
	 * @return whether it was one for the handler
	 */
	boolean perform(ServiceAction action) {
		switch (action) {
			case ServiceAction.Invoke invoke -> invoke(invoke);
			case ServiceAction.Interrupt interrupt -> interrupt(interrupt.invocationId());
			case ServiceAction.MeasureLoads measure -> this.loads.measure(measure.shards());
			default -> {
				return false;
			}
		}
		return true;
	}

	/**
	 * Asks a shard to finish its work before a planned drop, and returns true if the drop
	 * has to wait for that. The state machine is then told twice: now, and when the work
	 * has ended.
	 */
	private boolean deferIfBusy(ServiceAction.Invoke action) {
		Shard shard = action.shard();
		CompletableFuture<Void> quiesced = new CompletableFuture<>();
		try {
			this.callback.quiesce(shard).whenComplete((result, error) -> quiesced.complete(null));
		}
		catch (Throwable ex) {
			logFailure("quiesce", shard, ex);
			return false;
		}
		if (quiesced.isDone()) {
			return false;
		}
		this.post.accept(new ServiceEvent.DropDeferred(action.invocationId()));
		quiesced.thenRun(() -> this.post.accept(new ServiceEvent.Quiesced(shard.id(), shard.epoch())));
		return true;
	}

	private void invoke(ServiceAction.Invoke action) {
		if (action.deferrable() && ManagedShard.of(action.shard()).isValid() && deferIfBusy(action)) {
			return;
		}
		Shard shard = action.shard();
		if (action.call() == ServiceAction.Call.ADD) {
			ManagedShard.of(shard)
				.whenFencedOff(() -> this.post.accept(new ServiceEvent.FencedOff(shard.id(), shard.epoch())));
			ManagedShard.of(shard)
				.whenRestartRequested(
						() -> this.post.accept(new ServiceEvent.RestartRequested(shard.id(), shard.epoch())));
		}
		Invocation invocation = new Invocation(action, this.callback, this.shards,
				() -> this.post.accept(new ServiceEvent.InvocationStarted(action.invocationId())),
				(error) -> logFailure(action.call().name(), action.shard(), error), (result) -> done(action, result));
		this.running.put(action.invocationId(), invocation);
		try {
			// Guarantee O7: a retry is likely to hang, so it gets its own thread.
			// Otherwise healthy shards would queue behind it.
			Executor chosen = action.retry() ? this.executor : this.threads;
			chosen.execute(invocation);
		}
		catch (RejectedExecutionException ex) {
			done(action, new ServiceEvent.InvocationDone(action.invocationId(),
					"the executor rejected the handler call: " + Futures.reason(ex)));
		}
	}

	/** Adds threads if needed, and returns whether calls are still queued. */
	boolean grow(long nowNanos) {
		return this.threads.grow(nowNanos);
	}

	boolean hasQueuedCalls() {
		return this.threads.hasQueuedCalls();
	}

	/** Drops all shards of a session that has ended. Thread-safe. */
	void expire(SessionValidity session) {
		this.shards.expire(session);
		this.threads.markUrgent();
	}

	/**
	 * Returns how many shards were dropped so late that another instance may have owned
	 * them already.
	 */
	long lateDrops() {
		return this.shards.lateDrops();
	}

	private void interrupt(long invocationId) {
		Invocation invocation = this.running.get(invocationId);
		if (invocation != null) {
			invocation.interrupt();
		}
	}

	private void done(ServiceAction.Invoke action, ServiceEvent.InvocationDone result) {
		this.running.remove(action.invocationId());
		if (result.error() == null && action.shard().epoch() > 0 && logger.isDebugEnabled()) {
			logger.debug("Service '{}', participant '{}': {} shard '{}' at epoch {}", action.shard().service(),
					this.participantId, (action.call() == ServiceAction.Call.ADD) ? "added" : "dropped",
					action.shard().id(), action.shard().epoch());
		}
		this.post.accept(result);
	}

	/**
	 * Logs the stack trace of the first failure of a kind. The state machine sums up all
	 * failures.
	 */
	private void logFailure(String call, Shard shard, Throwable error) {
		String event = call.toLowerCase(Locale.ROOT);
		this.failures.atLevel(Level.WARN, event + error.getClass().getName())
			.setCause(error)
			.log("Service '{}', participant '{}': handler failed to {} shard '{}' at epoch {}", shard.service(),
					this.participantId, event, shard.id(), shard.epoch());
	}

}
