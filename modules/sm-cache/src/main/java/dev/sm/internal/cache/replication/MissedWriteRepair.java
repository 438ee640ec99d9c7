package dev.sm.internal.cache.replication;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.ScanPage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a node that has missed writes, by deleting their keys from it in batches, so
 * that it cannot serve outdated values. If it has missed more keys than are remembered,
 * all keys of the pool are deleted from it. Failed steps are retried. Replicated pools,
 * pools with a failover pool and {@link FailedEvictions} use it. It waits for no
 * response, and continues in callbacks.
 */
public final class MissedWriteRepair {

	private static final Logger logger = LoggerFactory.getLogger(MissedWriteRepair.class);

	private static final int BATCH = 256;

	private static final Duration RETRY_DELAY = Duration.ofMillis(200);

	private static final Duration REMINDER_INTERVAL = Duration.ofSeconds(10);

	/** The context that the pool's nodes share. */
	private final ReplicaContext context;

	private final Deleter deleter;

	/** Creates a repair that sends its deletes directly to the node. */
	public MissedWriteRepair(ReplicaContext context) {
		this.context = context;
		this.deleter = (node, keys) -> send(node, new NodeCommand.Delete(keys, null));
	}

	MissedWriteRepair(ReplicaContext context, Deleter deleter) {
		this.context = context;
		this.deleter = deleter;
	}

	/**
	 * Registers a write that is about to be sent.
	 * @return a callback for the write's result on the node, which starts the repair if
	 * the node has missed the write
	 */
	public Consumer<PendingWrites.End> register(Replica replica, List<byte[]> keys) {
		long[] numbers = new long[keys.size()];
		for (int i = 0; i < numbers.length; i++) {
			numbers[i] = replica.writes().beginWrite(keys.get(i));
		}
		return (end) -> {
			boolean missed = false;
			for (int i = 0; i < numbers.length; i++) {
				missed |= replica.writes().endWrite(keys.get(i), numbers[i], end);
			}
			if (missed) {
				this.context.publishEvent(replica, Event.MISSED);
				begin(replica);
			}
		};
	}

	/** Starts the repair. If it is running, it runs once more afterwards. */
	public void begin(Replica replica) {
		if (replica.requestRepair()) {
			step(replica);
		}
	}

	private void step(Replica replica) {
		if (this.context.closed().getAsBoolean() || replica.node().bulkhead().open()) {
			// The repair starts again when the node's circuit breaker closes.
			end(replica);
			return;
		}
		if (replica.writes().overflowed()) {
			clearNode(replica, ScanPage.START);
			return;
		}
		List<PendingWrites.Removal> removals = replica.writes().beginRemovals(BATCH);
		if (!removals.isEmpty()) {
			remove(replica, removals);
		}
		else if (replica.writes().missed() > 0) {
			retryLater(replica);
		}
		else {
			replica.onCaughtUp(this.context.clock().getAsLong() + this.context.settings().warmUp().toNanos());
			end(replica);
		}
	}

	/**
	 * Ends the repair, and starts again if one was requested meanwhile. The node may have
	 * missed a write or come back just after the last check, and would otherwise keep its
	 * stale keys.
	 */
	private void end(Replica replica) {
		if (replica.endRepair()) {
			step(replica);
		}
	}

	private void retryLater(Replica replica) {
		this.context.later().run(RETRY_DELAY.toNanos(), () -> step(replica));
	}

	private void remove(Replica replica, List<PendingWrites.Removal> removals) {
		List<byte[]> keys = removals.stream().map(PendingWrites.Removal::key).toList();
		this.deleter.delete(replica.node(), keys).whenComplete((removed, failure) -> {
			removals.forEach((removal) -> replica.writes().endWrite(removal.key(), removal.number(), failure == null));
			if (failure != null) {
				retryLater(replica);
				return;
			}
			this.context.publishEvent(replica, Event.REPLAYED);
			step(replica);
		});
	}

	/** Deletes all keys of the pool from a node, one page of a scan at a time. */
	private void clearNode(Replica replica, String cursor) {
		CompletableFuture<ScanPage> scanned = send(replica.node(),
				new NodeCommand.Scan(cursor, this.context.prefix(), BATCH));
		scanned.thenCompose((page) -> removeOwn(replica, page.keys())).whenComplete((removed, failure) -> {
			if (failure != null) {
				retryLater(replica);
			}
			else if (!removed) {
				logger.error("Node '{}' in pool '{}' stays out of use: it missed more writes than 'repair.max-missed',"
						+ " and without a 'key-prefix' sm cannot tell the outdated keys from other data. If it holds no"
						+ " other data, empty it, and set the pool's 'owns-all-keys' to true for the next time",
						replica.node().id(), this.context.pool());
				this.context.later().run(REMINDER_INTERVAL.toNanos(), () -> step(replica));
			}
			else if (scanned.join().more()) {
				this.context.later().run(1, () -> clearNode(replica, scanned.join().cursor()));
			}
			else {
				logger.info("Cleared node '{}' in pool '{}': it missed more writes than 'repair.max-missed'",
						replica.node().id(), this.context.pool());
				replica.writes().onCleared();
				step(replica);
			}
		});
	}

	/**
	 * Deletes the pool's keys among those that a scan has found. Completes with false,
	 * and deletes nothing, if they might be someone else's data.
	 */
	private CompletableFuture<Boolean> removeOwn(Replica replica, List<byte[]> found) {
		if (found.isEmpty()) {
			return CompletableFuture.completedFuture(true);
		}
		return withoutNestedPools(replica, found).thenCompose((keys) -> {
			if (keys.isEmpty()) {
				return CompletableFuture.completedFuture(true);
			}
			if (!this.context.scansOnlyOwnKeys()) {
				return CompletableFuture.completedFuture(false);
			}
			return send(replica.node(), new NodeCommand.Delete(keys, null)).thenApply((count) -> true);
		});
	}

	/**
	 * Leaves out the keys of other pools whose prefix begins with this pool's. The node's
	 * records name those pools. A node that refuses to list records, such as a Redis
	 * Cluster, cannot have any.
	 */
	private CompletableFuture<List<byte[]>> withoutNestedPools(Replica replica, List<byte[]> keys) {
		return send(replica.node(), new MigrationCommand.ListRecords())
			.thenApply((records) -> new NestedPools(records, this.context.prefix()).without(keys))
			.exceptionallyCompose((failure) -> NodeExceptionTranslator.responded(failure)
					? CompletableFuture.completedFuture(keys) : CompletableFuture.failedFuture(failure));
	}

	private <R> CompletableFuture<R> send(PoolNode node, NodeCommand<R> command) {
		long startedAtNanos = this.context.clock().getAsLong();
		return node.send(command, null)
			.whenComplete((response, failure) -> this.context.recorder()
				.done(node, PoolOperation.REPAIR, failure, startedAtNanos));
	}

	/** Deletes what is outdated on a node, without blocking. */
	@FunctionalInterface
	public interface Deleter {

		CompletableFuture<?> delete(PoolNode node, List<byte[]> keys);

	}

}
