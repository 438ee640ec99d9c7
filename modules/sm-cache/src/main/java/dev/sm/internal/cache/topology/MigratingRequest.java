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
 * A request for a key that may be on either its old or its new node during a migration.
 * The request is also the future of its response. It is sent to the old node first, which
 * either executes it or redirects it to the new node.
 * <p>
 * A node that is in another phase of the migration rejects the command without executing
 * it, so the request is retried until its deadline. A command that gets no response is
 * never retried, because it may have been executed. The request never blocks. It
 * continues on the threads that deliver responses and run delayed tasks.
 */
public final class MigratingRequest<R> extends CompletableFuture<R> {

	private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(2);

	private static final Duration MAX_RETRY_DELAY = Duration.ofMillis(50);

	private final Context context;

	private final byte[] routingKey;

	private final NodeCommand<R> command;

	private final @Nullable Fence fence;

	private final long deadlineNanos;

	private int attempts;

	/**
	 * @param context the context that all requests of the pool share
	 * @param fence the shard's epoch, which is sent to the nodes before the command, or
	 * {@code null}
	 * @param deadlineNanos the time on the context's clock after which no further command
	 * may be sent
	 */
	public MigratingRequest(Context context, byte[] routingKey, NodeCommand<R> command, @Nullable Fence fence,
			long deadlineNanos) {
		this.context = context;
		this.routingKey = routingKey;
		this.command = command;
		this.fence = fence;
		this.deadlineNanos = deadlineNanos;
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
		// Each attempt uses the current topology and counts as a separate operation in
		// flight. A request that is waiting for a retry therefore does not prevent this
		// instance from confirming a new phase.
		Topology topology = this.context.topologies().acquire();
		attempt(topology).whenComplete((response, failure) -> {
			topology.inFlight().end();
			completeOrRetry(response, failure);
		});
	}

	private CompletableFuture<R> attempt(Topology topology) {
		try {
			Guard guard = new Guard(this.context.pool(), topology.migrationId());
			PoolNode source = topology.owner(this.routingKey);
			PoolNode target = topology.destination(this.routingKey, source);
			if (target == null) {
				return this.context.topologies().scripted()
						? announceEpoch(source).thenCompose((announced) -> executeInPlace(guard, source))
						: source.send(this.command, this.fence);
			}
			Transfer transfer = new Transfer(guard, source, target);
			if (!this.context.hooks().isSettling(guard.migrationId())) {
				return execute(transfer);
			}
			return transfer.settle(distinctKeys())
				.thenCompose(
						(settled) -> isOverdue() ? CompletableFuture.failedFuture(timedOut(null)) : execute(settled));
		}
		catch (RuntimeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	/** Executes a command for keys that do not move, and so have nothing to settle. */
	private CompletableFuture<R> executeInPlace(Guard guard, PoolNode node) {
		return executeOn(new Guard(guard.pool(), guard.migrationId(), true), node, null);
	}

	private CompletableFuture<R> execute(Transfer transfer) {
		if (this.command instanceof NodeCommand.Resp) {
			return moveThenExecute(transfer);
		}
		// Guarantee C2: only the old node decides where the command runs. If each
		// instance decided, two instances could create the key on different nodes.
		return announceEpoch(transfer.source()).thenCompose((announced) -> announceEpoch(transfer.target()))
			.thenCompose((announced) -> moveIfPassive(transfer))
			.thenCompose((moved) -> moved ? executeOn(transfer.guard(), transfer.target(), null)
					: sendStep(transfer.guard(), transfer.source(), Place.SOURCE, null)
						.thenCompose((response) -> onSourceResponse(transfer, response)));
	}

	/**
	 * Moves the key in a passive migration, and returns whether it has left its old node.
	 * If the move fails or takes half of the request's time, the old node still serves
	 * it.
	 * <p>
	 * Guarantee C2: the move comes before the command. The migration could otherwise end
	 * in between, and lose a key that was used, or a write that was confirmed.
	 */
	private CompletableFuture<Boolean> moveIfPassive(Transfer transfer) {
		if (!this.context.hooks().isPassive(transfer.guard().migrationId())) {
			return CompletableFuture.completedFuture(false);
		}
		CompletableFuture<Boolean> moved = moveUntilOverdue(transfer).exceptionally((failure) -> false);
		this.context.later()
			.unlessDone(moved, Math.max(0, this.deadlineNanos - this.context.clock().getAsLong()) / 2,
					() -> moved.complete(false));
		return moved.thenCompose((left) -> isOverdue() ? CompletableFuture.failedFuture(timedOut(null)) : moved);
	}

	private CompletableFuture<Boolean> moveUntilOverdue(Transfer transfer) {
		return this.context.hooks()
			.move(transfer, distinctKeys())
			.thenCompose((result) -> (result.remaining().isEmpty() || isOverdue())
					? CompletableFuture.completedFuture(result.reason() == null && result.remaining().isEmpty())
					: moveUntilOverdue(transfer));
	}

	private List<byte[]> distinctKeys() {
		Set<byte[]> keys = new TreeSet<>(Arrays::compare);
		keys.addAll(this.command.keys());
		return List.copyOf(keys);
	}

	/**
	 * Executes a raw Redis command. Once keys are moving, the old node must not create
	 * them, but it cannot tell whether a raw command would do so. Therefore, this method
	 * first moves the keys of the command, and then sends the command to the new node.
	 */
	private CompletableFuture<R> moveThenExecute(Transfer transfer) {
		return this.context.hooks().move(transfer, distinctKeys()).handle((moved, failure) -> {
			if (isOverdue()) {
				return CompletableFuture.<R>failedFuture(timedOut(failure));
			}
			if (failure != null) {
				return (Futures.unwrap(failure) instanceof PhaseMismatchException) ? executeWithoutMoving(transfer)
						: CompletableFuture.<R>failedFuture(failure);
			}
			if (moved.reason() != null) {
				return CompletableFuture.<R>failedFuture(new NodeCommandException(moved.reason(), null));
			}
			return moved.remaining().isEmpty() ? executeOn(transfer.guard(), transfer.target(), null)
					: moveThenExecute(transfer);
		}).thenCompose(Function.identity());
	}

	/**
	 * Executes a raw Redis command while keys may not move. At the beginning of a
	 * migration, the old node still serves all of them, and at the end it serves none.
	 */
	private CompletableFuture<R> executeWithoutMoving(Transfer transfer) {
		return transfer.completeMarked(distinctKeys()).thenCompose((left) -> {
			if (isOverdue()) {
				return CompletableFuture.failedFuture(timedOut(null));
			}
			return left ? executeOn(transfer.guard(), transfer.target(), null)
					: sendStep(transfer.guard(), transfer.source(), Place.SOURCE, null).thenCompose(this::result);
		});
	}

	private CompletableFuture<R> onSourceResponse(Transfer transfer, StepResult response) {
		if (response.kind() == StepResult.Kind.REDIRECT) {
			transfer.source().bulkhead().onResponseAsOldNode();
			return isOverdue() ? CompletableFuture.failedFuture(timedOut(null))
					: executeOn(transfer.guard(), transfer.target(), response.token());
		}
		return result(response);
	}

	/** Sends the command to a node that must execute it and may not redirect it. */
	private CompletableFuture<R> executeOn(Guard guard, PoolNode node, @Nullable String token) {
		return sendStep(guard, node, Place.TARGET, token).thenCompose(this::result);
	}

	private CompletableFuture<StepResult> sendStep(Guard guard, PoolNode node, Place place, @Nullable String token) {
		Step step = new Step(guard, place, List.of(new Operation(this.command, token)));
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
		return this.context.clock().getAsLong() - this.deadlineNanos >= 0;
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
	 * @param clock the monotonic clock, in nanoseconds
	 */
	public record Context(String pool, TopologyHistory topologies, MigrationHooks hooks, Scheduler later,
			LongSupplier clock) {

	}

}
