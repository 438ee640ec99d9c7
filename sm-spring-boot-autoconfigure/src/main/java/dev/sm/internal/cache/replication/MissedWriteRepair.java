package dev.sm.internal.cache.replication;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.node.Failures;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.ScanPage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair that removes the keys of missed writes from a recovered node, a few at a time.
 * If more writes were missed than are remembered, it removes all keys of the pool. It
 * retries until it succeeds.
 *
 * @param context the context that the pool's nodes share
 */
public record MissedWriteRepair(ReplicaContext context) {

	private static final Logger logger = LoggerFactory.getLogger(MissedWriteRepair.class);

	private static final int BATCH = 256;

	private static final Duration RETRY_DELAY = Duration.ofMillis(200);

	private static final Duration REMINDER_INTERVAL = Duration.ofSeconds(10);

	/**
	 * Registers a write that is about to be sent.
	 * @return takes the write's result on the node, and starts the repair if the node has
	 * missed it
	 */
	public Consumer<PendingWrites.End> register(Replica replica, List<byte[]> keys) {
		long[] numbers = new long[keys.size()];
		for (int i = 0; i < numbers.length; i++) {
			numbers[i] = replica.writes().begun(keys.get(i));
		}
		return (end) -> {
			boolean missed = false;
			for (int i = 0; i < numbers.length; i++) {
				missed |= replica.writes().ended(keys.get(i), numbers[i], end);
			}
			if (missed) {
				this.context.event(replica, Event.MISSED);
				begin(replica);
			}
		};
	}

	/** Starts the repair, unless it is running. */
	public void begin(Replica replica) {
		if (replica.begin()) {
			step(replica);
		}
	}

	private void step(Replica replica) {
		if (this.context.closed().getAsBoolean() || replica.node().bulkhead().open()) {
			// it starts again when the node responds
			replica.pause();
			return;
		}
		if (replica.writes().overflowed()) {
			empty(replica, ScanPage.START);
			return;
		}
		List<PendingWrites.Removal> removals = replica.writes().removals(BATCH);
		if (!removals.isEmpty()) {
			remove(replica, removals);
		}
		else if (replica.writes().missed() > 0) {
			again(replica);
		}
		else {
			replica.caughtUp(this.context.clock().getAsLong() + this.context.settings().warmUp().toNanos());
		}
	}

	private void again(Replica replica) {
		this.context.later().run(RETRY_DELAY.toNanos(), () -> step(replica));
	}

	private void remove(Replica replica, List<PendingWrites.Removal> removals) {
		NodeCommand.Delete delete = new NodeCommand.Delete(removals.stream().map(PendingWrites.Removal::key).toList(),
				null);
		send(replica, delete).whenComplete((removed, failure) -> {
			removals.forEach((removal) -> replica.writes().ended(removal.key(), removal.number(), failure == null));
			if (failure != null) {
				again(replica);
				return;
			}
			this.context.event(replica, Event.REPLAYED);
			step(replica);
		});
	}

	private void empty(Replica replica, String cursor) {
		CompletableFuture<ScanPage> scanned = send(replica, new NodeCommand.Scan(cursor, this.context.prefix(), BATCH));
		scanned.thenCompose((page) -> removeOwn(replica, page.keys())).whenComplete((removed, failure) -> {
			if (failure != null) {
				again(replica);
			}
			else if (!removed) {
				logger.error("Node '{}' in pool '{}' stays out of use: it missed more writes than 'repair.max-missed',"
						+ " and without a 'key-prefix' sm cannot tell the outdated keys from other data. If it holds no"
						+ " other data, empty it, and set the pool's 'owns-all-keys' to true for the next time",
						replica.node().id(), this.context.pool());
				this.context.later().run(REMINDER_INTERVAL.toNanos(), () -> step(replica));
			}
			else if (scanned.join().more()) {
				this.context.later().run(1, () -> empty(replica, scanned.join().cursor()));
			}
			else {
				logger.info("Cleared node '{}' in pool '{}': it missed more writes than 'repair.max-missed'",
						replica.node().id(), this.context.pool());
				replica.writes().emptied();
				step(replica);
			}
		});
	}

	/** Removes the keys of the pool; returns {@code false} if they may be of others. */
	private CompletableFuture<Boolean> removeOwn(Replica replica, List<byte[]> found) {
		return (found.isEmpty() ? CompletableFuture.completedFuture(found) : own(replica, found))
			.thenCompose((keys) -> (keys.isEmpty() || !this.context.scansOnlyOwnKeys())
					? CompletableFuture.completedFuture(keys.isEmpty())
					: send(replica, new NodeCommand.Delete(keys, null)).thenApply((count) -> true));
	}

	/** A node that rejects the request cannot have records, as a Redis Cluster. */
	private CompletableFuture<List<byte[]>> own(Replica replica, List<byte[]> keys) {
		return send(replica, new MigrationCommand.ListRecords())
			.thenApply((records) -> new NestedPools(records, this.context.prefix()).without(keys))
			.exceptionallyCompose((failure) -> Failures.responded(failure) ? CompletableFuture.completedFuture(keys)
					: CompletableFuture.failedFuture(failure));
	}

	private <R> CompletableFuture<R> send(Replica replica, NodeCommand<R> command) {
		long started = this.context.clock().getAsLong();
		return replica.node()
			.send(command, null)
			.whenComplete((response, failure) -> this.context.recorder()
				.done(replica.node(), Operation.REPAIR, failure, started));
	}

}
