package dev.sm.internal.cache.replication;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.ValueWithTtl;

/**
 * Read repair: copies values to nodes that lack them. A missing key may have been
 * deleted, and a node that still has it may have missed the deletion. So a value is only
 * copied if enough nodes have it to rule out an acknowledged deletion. A copy does not
 * outlive its original, so copies of copies expire too. Each key is copied to a node only
 * once at a time, and the number of copies in progress is limited.
 */
final class ReplicaCopy {

	/** The maximum number of copies in progress. */
	private static final int MAX_IN_FLIGHT = 256;

	private final Replicas replicas;

	private final Set<Copy> inFlight = ConcurrentHashMap.newKeySet();

	ReplicaCopy(Replicas replicas) {
		this.replicas = replicas;
	}

	/** Copies a key to a node that is known to lack it. */
	void repair(Replica target, byte[] key) {
		startIfAllowed(target, key, () -> copy(target, key, Event.REPAIRED));
	}

	/** Copies a key to a node that is warming up, unless the node has it already. */
	void warm(Replica target, byte[] key) {
		startIfAllowed(target, key, () -> read(target, key).thenCompose((there) -> {
			if (there.value() != null) {
				target.recordCopy(false);
				return CompletableFuture.completedFuture(false);
			}
			return copy(target, key, Event.WARMED);
		}));
	}

	private void startIfAllowed(Replica target, byte[] key, Supplier<CompletableFuture<Boolean>> task) {
		Copy copy = new Copy(target, PendingWrites.name(key));
		if (this.inFlight.size() < MAX_IN_FLIGHT && mayCopyTo(target, key) && this.inFlight.add(copy)) {
			task.get().whenComplete((absent, failure) -> this.inFlight.remove(copy));
		}
	}

	private static boolean mayCopyTo(Replica replica, byte[] key) {
		return !replica.writes().mayBeStale(key) && !replica.node().bulkhead().open();
	}

	private CompletableFuture<Boolean> copy(Replica target, byte[] key, Event event) {
		List<Replica> others = this.replicas.all()
			.stream()
			.filter((other) -> other != target && other.rank(List.of(key)) <= Replica.RANK_WARMING)
			.toList();
		if (others.size() < this.replicas.missesNeeded()) {
			return CompletableFuture.completedFuture(false);
		}
		long sentAtNanos = this.replicas.context().clock().getAsLong();
		List<CompletableFuture<ValueWithTtl>> reads = others.stream()
			.map((other) -> read(other, key).exceptionally((failure) -> ValueWithTtl.ABSENT))
			.toList();
		return Futures.all(reads).thenCompose((all) -> {
			List<ValueWithTtl> held = reads.stream()
				.map(CompletableFuture::join)
				.filter((found) -> found.value() != null && found.remaining() != 0)
				.toList();
			boolean enoughHoldIt = !held.isEmpty() && held.size() >= this.replicas.missesNeeded();
			if (enoughHoldIt && mayCopyTo(target, key) && !isTooOld(sentAtNanos)) {
				return put(target, new KeyValue(key, Objects.requireNonNull(held.get(0).value())), ttlOf(held), event);
			}
			return CompletableFuture.completedFuture(false);
		});
	}

	/**
	 * Whether the responses are older than the timeout, as after a pause of this JVM. The
	 * key may have been changed since, so they must not be copied.
	 */
	private boolean isTooOld(long sentAtNanos) {
		return this.replicas.context().clock().getAsLong() - sentAtNanos > this.replicas.context().timeoutNanos();
	}

	private Duration ttlOf(List<ValueWithTtl> held) {
		long maxTtlMillis = this.replicas.context().settings().repairTtl().toMillis();
		long shortestTtlMillis = held.stream()
			.mapToLong((found) -> (found.remaining() != KeyCopy.NEVER) ? found.remaining() : maxTtlMillis)
			.min()
			.orElse(maxTtlMillis);
		return Duration.ofMillis(Math.max(1, Math.min(maxTtlMillis, shortestTtlMillis)));
	}

	private CompletableFuture<Boolean> put(Replica target, KeyValue entry, Duration ttl, Event event) {
		return this.replicas.send(target, PoolOperation.REPAIR, new NodeCommand.PutIfAbsent(entry, ttl, null), null)
			.whenComplete((absent, failure) -> {
				if (failure == null) {
					target.recordCopy(absent);
					if (absent) {
						this.replicas.context().publishEvent(target, event);
						verify(target, entry);
						// Check again after the timeout. By then, a delete that was in
						// progress has reached every node.
						this.replicas.context()
							.later()
							.run(this.replicas.context().timeoutNanos(), () -> verify(target, entry));
					}
				}
			});
	}

	/**
	 * Deletes a copy if the other nodes no longer have its value. The copy may have
	 * arrived just after another instance's delete, and would bring the key back.
	 */
	private void verify(Replica target, KeyValue copy) {
		List<CompletableFuture<ValueWithTtl>> reads = this.replicas.all()
			.stream()
			.filter((other) -> other != target)
			.map((other) -> read(other, copy.key()))
			.toList();
		Futures.all(reads).whenComplete((all, failure) -> {
			List<ValueWithTtl> found = reads.stream()
				.filter((read) -> !read.isCompletedExceptionally())
				.map(CompletableFuture::join)
				.toList();
			if (found.size() >= this.replicas.missesNeeded()
					&& found.stream().noneMatch((each) -> Arrays.equals(each.value(), copy.value()))) {
				this.replicas.send(target, PoolOperation.REPAIR,
						new NodeCommand.Replace(copy.key(), copy.value(), null, null, null), null);
			}
		});
	}

	private CompletableFuture<ValueWithTtl> read(Replica replica, byte[] key) {
		return this.replicas.send(replica, PoolOperation.REPAIR, new NodeCommand.GetWithTtl(key), null);
	}

	/** Copy of a key to a node. */
	private record Copy(Replica target, String key) {

	}

}
