package dev.sm.internal.cache.topology;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.Scheduler;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * A request for one key that may be on its old or on its new node, and the future of its
 * response. It goes to the old node first, which either executes it or redirects it to
 * the new node. The old node must decide: if instances did, two of them could create the
 * same key on different nodes.
 * <p>
 * A node in another phase rejects the command without an effect, so the request is
 * retried until its deadline. A command without a response is never sent again, because
 * it may have been executed. The request never blocks; it continues on the threads that
 * deliver responses and run delayed tasks.
 */
public final class MigratingRequest<R> extends CompletableFuture<R> {

	private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(2);

	private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(50);

	private final Context context;

	private final byte[] placed;

	private final NodeCommand<R> command;

	private final @Nullable Fence fence;

	private final long deadline;

	private int attempts;

	/**
	 * @param context the context that all requests of the pool share
	 * @param fence the ownership whose epoch the nodes must know first, or {@code null}
	 * @param deadline the time after which no further command may be sent
	 */
	public MigratingRequest(Context context, byte[] placed, NodeCommand<R> command, @Nullable Fence fence,
			long deadline) {
		this.context = context;
		this.placed = placed;
		this.command = command;
		this.fence = fence;
		this.deadline = deadline;
	}

	public MigratingRequest<R> start() {
		attempt();
		return this;
	}

	private void attempt() {
		if (isDone()) {
			return;
		}
		if (isOverdue()) {
			completeExceptionally(timedOut(null));
			return;
		}
		// Each attempt takes the current topology, and is counted on its own. A request
		// that waits for a retry thus does not keep this instance from confirming.
		Topology topology = this.context.topologies().acquire();
		attempt(topology).whenComplete((response, failure) -> {
			topology.inFlight().end();
			completeOrRetry(response, failure);
		});
	}

	private CompletableFuture<R> attempt(Topology topology) {
		try {
			PoolNode source = topology.owner(this.placed);
			PoolNode target = topology.destination(this.placed, source);
			if (target == null) {
				return this.context.topologies().scripted()
						? announceEpoch(source).thenCompose((announced) -> executeOn(topology, source, null))
						: source.send(this.command, this.fence);
			}
			if (this.command instanceof NodeCommand.Resp) {
				return moveThenExecute(topology, source, target);
			}
			return announceEpoch(source).thenCompose((announced) -> announceEpoch(target))
				.thenCompose((announced) -> sendStep(topology, source, Place.SOURCE, null))
				.thenCompose((response) -> onSourceResponse(topology, source, target, response));
		}
		catch (RuntimeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	/**
	 * Executes a raw Redis command. The old node cannot tell whether such a command would
	 * create a key, which it must not do once keys move. So the keys are moved first, and
	 * the new node executes the command. If keys may not move yet, the old node does.
	 */
	private CompletableFuture<R> moveThenExecute(Topology topology, PoolNode source, PoolNode target) {
		Set<byte[]> keys = new TreeSet<>(Arrays::compare);
		keys.addAll(this.command.keys());
		return this.context.hooks()
			.move(List.copyOf(keys), source, target, topology.migrationId())
			.handle((moved, failure) -> {
				if (isOverdue()) {
					return CompletableFuture.<R>failedFuture(timedOut(failure));
				}
				if (failure != null) {
					return (Futures.unwrap(failure) instanceof PhaseMismatchException)
							? sendStep(topology, source, Place.SOURCE, null).thenCompose(this::result)
							: CompletableFuture.<R>failedFuture(failure);
				}
				if (moved.reason() != null) {
					return CompletableFuture.<R>failedFuture(new NodeCommandException(moved.reason(), null));
				}
				return moved.changed().isEmpty() ? executeOn(topology, target, null)
						: moveThenExecute(topology, source, target);
			})
			.thenCompose(Function.identity());
	}

	private CompletableFuture<R> onSourceResponse(Topology topology, PoolNode source, PoolNode target,
			StepResult response) {
		if (response.kind() == StepResult.Kind.REDIRECT) {
			source.bulkhead().onResponseAsOldNode();
			return isOverdue() ? CompletableFuture.failedFuture(timedOut(null))
					: executeOn(topology, target, response.token());
		}
		if (response.kind() == StepResult.Kind.DONE) {
			this.context.hooks()
				.onUsedOnOldNode(new Operation(this.command, null).key(), source, target, topology.migrationId());
		}
		return result(response);
	}

	/** Sends the command to the node that must execute it, and cannot redirect it. */
	private CompletableFuture<R> executeOn(Topology topology, PoolNode node, @Nullable String token) {
		return sendStep(topology, node, Place.TARGET, token).thenCompose(this::result);
	}

	private CompletableFuture<StepResult> sendStep(Topology topology, PoolNode node, Place place,
			@Nullable String token) {
		Step step = new Step(new Guard(this.context.pool(), topology.migrationId()), place,
				List.of(new Operation(this.command, token)));
		return node.send(step, null).thenApply((responses) -> responses.get(0));
	}

	private CompletableFuture<R> result(StepResult response) {
		NodeException failure = response.failure();
		return (failure != null) ? CompletableFuture.failedFuture(failure)
				: CompletableFuture.completedFuture(response.response());
	}

	private CompletableFuture<Boolean> announceEpoch(PoolNode node) {
		CompletableFuture<Boolean> announced = (this.fence != null) ? node.announceEpoch(this.fence) : null;
		return (announced != null) ? announced : CompletableFuture.completedFuture(true);
	}

	/** Completes the request, or schedules a retry if a node was in another phase. */
	private void completeOrRetry(@Nullable R response, @Nullable Throwable failure) {
		if (failure == null) {
			complete(response);
			return;
		}
		Throwable cause = Futures.unwrap(failure);
		if (!(cause instanceof PhaseMismatchException)) {
			completeExceptionally(cause);
			return;
		}
		if (isOverdue()) {
			completeExceptionally(timedOut(cause));
			return;
		}
		this.context.hooks().onPhaseMismatch();
		this.context.later()
			.run(ExponentialBackoff.delay(FIRST_RETRY_DELAY.toNanos(), MAX_RETRY_DELAY.toNanos(), this.attempts++),
					this::attempt);
	}

	private boolean isOverdue() {
		return this.context.clock().getAsLong() - this.deadline >= 0;
	}

	private static NodeUnavailableException timedOut(@Nullable Throwable cause) {
		TimeoutException timeout = new TimeoutException("timed out while waiting for the migration of the pool");
		timeout.initCause(cause);
		return new NodeUnavailableException(String.valueOf(timeout.getMessage()), timeout);
	}

	/**
	 * Context that all requests of a pool share.
	 *
	 * @param pool the encoded name of the pool
	 * @param clock returns nanoseconds
	 */
	public record Context(String pool, TopologyHistory topologies, MigrationHooks hooks, Scheduler later,
			LongSupplier clock) {

	}

}
