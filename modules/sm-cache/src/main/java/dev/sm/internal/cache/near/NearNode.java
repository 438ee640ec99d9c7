package dev.sm.internal.cache.near;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.NearCache.NearStorage;
import dev.sm.internal.cache.NearRead;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyTracking;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.TrackingStorage;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a node, and caches its values until the node invalidates them. A value is cached
 * only if it was read in the current {@linkplain Tracking.Watch watch}, and if its key
 * was neither invalidated nor written by this instance since the request was sent.
 * Otherwise a late response could cache an old value that no invalidation would remove.
 * Thread-safe; holds no lock while it waits.
 */
final class NearNode implements NearStorage, KeyTracking {

	private final TrackingStorage node;

	/**
	 * Whether the node is in a replicated pool. Such a pool looks into the near cache by
	 * itself, so a read that arrives here must go to the node.
	 */
	private final boolean replica;

	private final ConcurrentMap<NearKey, NearEntry> entries;

	private final Tracking tracking;

	private final StripedVersions stripes = new StripedVersions();

	private final LongSupplier clock;

	private final NearCounters counters;

	NearNode(TrackingStorage node, boolean replica, ConcurrentMap<NearKey, NearEntry> entries, Tracking tracking,
			LongSupplier clock, NearCounters counters) {
		this.node = node;
		this.replica = replica;
		this.entries = entries;
		this.tracking = tracking;
		this.clock = clock;
		this.counters = counters;
	}

	@Override
	@SuppressWarnings("unchecked")
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		Tracking.Watch watch = this.tracking.watch();
		if (watch == null || !(command instanceof NodeCommand.Get get) || hasReservedKey(get.keys())) {
			return executeDirectly(command);
		}
		return (CompletionStage<R>) (this.replica ? readFromNode(get.keys(), watch) : get(get.keys(), watch));
	}

	/** Whether any key is one of sm's own, such as a lease. Those are never cached. */
	private static boolean hasReservedKey(List<byte[]> keys) {
		for (byte[] key : keys) {
			if (ReservedKeys.isReserved(key)) {
				return true;
			}
		}
		return false;
	}

	private CompletionStage<List<byte @Nullable []>> get(List<byte[]> keys, Tracking.Watch watch) {
		NearRead near = NearRead.of(keys, getIfPresent(keys));
		return near.isComplete() ? CompletableFuture.completedFuture(near.values())
				: near.with(readFromNode(near.missing(), watch).toCompletableFuture());
	}

	@Override
	public List<byte @Nullable []> getIfPresent(List<byte[]> keys) {
		Tracking.Watch watch = this.tracking.watch();
		long nowNanos = this.clock.getAsLong();
		boolean fresh = watch != null && this.tracking.isFresh(watch, nowNanos);
		List<byte @Nullable []> values = new ArrayList<>(keys.size());
		int found = 0;
		for (byte[] key : keys) {
			byte[] value = (fresh && watch != null) ? inMemory(key, watch, nowNanos) : null;
			values.add(value);
			if (value != null) {
				found++;
			}
		}
		this.counters.recordRead(found, keys.size() - found);
		if (watch != null && found > 0) {
			pingIfDue(watch, nowNanos);
		}
		return values;
	}

	/** Reads from the node, and caches the response. */
	private CompletionStage<List<byte @Nullable []>> readFromNode(List<byte[]> keys, Tracking.Watch watch) {
		long nowNanos = this.clock.getAsLong();
		int[] versions = keys.stream().mapToInt(this.stripes::version).toArray();
		return this.node.execute(new NodeCommand.MultiGetWithTtl(keys)).thenApply((found) -> {
			this.tracking.onResponse(watch, nowNanos);
			for (int i = 0; i < versions.length; i++) {
				cacheIfUnchanged(keys.get(i), versions[i], found.get(i), watch, nowNanos);
			}
			return found.stream().<byte @Nullable []>map(ValueWithTtl::value).toList();
		});
	}

	private byte @Nullable [] inMemory(byte[] key, Tracking.Watch watch, long nowNanos) {
		NearEntry entry = this.entries.get(new NearKey(this, key));
		return (entry != null && entry.watch() == watch && entry.liveAt(nowNanos)) ? entry.value() : null;
	}

	/**
	 * Caches a value, unless its key has changed since the read was sent. The version is
	 * compared inside {@code compute}, so a concurrent invalidation either makes the
	 * comparison fail, or removes the entry afterwards.
	 */
	private void cacheIfUnchanged(byte[] key, int version, ValueWithTtl found, Tracking.Watch watch, long sentAtNanos) {
		byte[] value = found.value();
		boolean expires = found.remaining() != KeyCopy.NEVER;
		if (value == null || (expires && found.remaining() <= 0)) {
			return;
		}
		NearEntry entry = new NearEntry(value, watch, expires, sentAtNanos + found.remaining() * 1_000_000);
		this.entries.compute(new NearKey(this, key), (name,
				present) -> (this.stripes.version(key) == version && this.tracking.isCurrent(watch)) ? entry : present);
	}

	private void pingIfDue(Tracking.Watch watch, long nowNanos) {
		if (this.tracking.tryStartPing(watch, nowNanos)) {
			this.node.execute(new NodeCommand.Ping()).whenComplete((response, failure) -> {
				if (failure == null) {
					this.tracking.onResponse(watch, nowNanos);
				}
			});
		}
	}

	@Override
	public <R> CompletionStage<R> executeDirectly(NodeCommand<R> command) {
		List<byte[]> written = command.writes() ? command.keys() : List.of();
		// Invalidate both before and after a write, because a concurrent read may cache
		// the old value in between.
		written.forEach(this::invalidate);
		CompletionStage<R> response = this.node.execute(command);
		return written.isEmpty() ? response
				: response.whenComplete((done, failure) -> written.forEach(this::invalidate));
	}

	/** Removes a key, and keeps reads that are in progress from caching it again. */
	private void invalidate(byte[] key) {
		this.stripes.incrementVersion(key);
		this.entries.remove(new NearKey(this, key));
	}

	@Override
	public boolean changeCredentials(NodeConfig config) {
		return this.node.changeCredentials(config);
	}

	@Override
	public void close() {
		onDisconnected();
		this.node.close();
	}

	@Override
	public void onConnected() {
		this.tracking.beginWatch();
	}

	/** Stops using all cached values of the node, because invalidations may be lost. */
	@Override
	public void onDisconnected() {
		if (this.tracking.endWatch()) {
			this.counters.recordLoss();
		}
	}

	@Override
	public void changed(byte[] key) {
		this.counters.recordInvalidation();
		invalidate(key);
	}

	@Override
	public void allChanged() {
		this.counters.recordLoss();
		this.tracking.beginWatch();
	}

	@Override
	public String toString() {
		return "NearNode[" + this.node + "]";
	}

	/**
	 * Version counters that detect whether a key has changed while it was read. Many keys
	 * share a counter, so a change may also be reported for a key that has not changed.
	 * Thread-safe.
	 */
	private static final class StripedVersions {

		private static final int COUNT = 1 << 12;

		private final AtomicIntegerArray counters = new AtomicIntegerArray(COUNT);

		/** Returns the version of a key, to be compared after the key was read. */
		int version(byte[] key) {
			return this.counters.get(index(key));
		}

		void incrementVersion(byte[] key) {
			this.counters.incrementAndGet(index(key));
		}

		private static int index(byte[] key) {
			int hash = Arrays.hashCode(key) * 0x9E3779B9;
			return (hash ^ (hash >>> 16)) & (COUNT - 1);
		}

	}

}
