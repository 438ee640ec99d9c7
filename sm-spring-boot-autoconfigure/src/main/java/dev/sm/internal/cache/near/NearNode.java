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
 * Node with a near cache, whose values are cached until the node invalidates them. A
 * value is cached only if it was read in the current watch, and if its key was neither
 * invalidated nor written here since the request was sent. Thread-safe; holds no lock
 * while it waits.
 */
final class NearNode implements NearStorage, KeyTracking {

	private final TrackingStorage node;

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
		if (watch == null || !(command instanceof NodeCommand.Get get) || isOwn(get.keys())) {
			return executeDirectly(command);
		}
		return (CompletionStage<R>) (this.replica ? readFromNode(get.keys(), watch) : get(get.keys(), watch));
	}

	/** Internal keys are always read from the node. */
	private static boolean isOwn(List<byte[]> keys) {
		return keys.stream().anyMatch(ReservedKeys::contains);
	}

	private CompletionStage<List<byte @Nullable []>> get(List<byte[]> keys, Tracking.Watch watch) {
		NearRead near = NearRead.of(keys, kept(keys));
		return near.isComplete() ? CompletableFuture.completedFuture(near.values())
				: near.with(readFromNode(near.missing(), watch).toCompletableFuture());
	}

	@Override
	public List<byte @Nullable []> kept(List<byte[]> keys) {
		Tracking.Watch watch = this.tracking.watch();
		long now = this.clock.getAsLong();
		boolean fresh = watch != null && this.tracking.isFresh(watch, now);
		List<byte @Nullable []> values = new ArrayList<>(keys.size());
		int found = 0;
		for (byte[] key : keys) {
			byte[] value = (fresh && watch != null) ? inMemory(key, watch, now) : null;
			values.add(value);
			found += (value != null) ? 1 : 0;
		}
		this.counters.read(found, keys.size() - found);
		if (watch != null && found > 0) {
			pingIfDue(watch, now);
		}
		return values;
	}

	/** Reads from the node, and caches the response. */
	private CompletionStage<List<byte @Nullable []>> readFromNode(List<byte[]> keys, Tracking.Watch watch) {
		long now = this.clock.getAsLong();
		int[] tokens = keys.stream().mapToInt(this.stripes::token).toArray();
		return this.node.execute(new NodeCommand.MultiGetWithTtl(keys)).thenApply((found) -> {
			this.tracking.onResponse(watch, now);
			for (int i = 0; i < tokens.length; i++) {
				keep(keys.get(i), tokens[i], found.get(i), watch, now);
			}
			return found.stream().<byte @Nullable []>map(ValueWithTtl::value).toList();
		});
	}

	private byte @Nullable [] inMemory(byte[] key, Tracking.Watch watch, long now) {
		NearEntry entry = this.entries.get(new NearKey(this, key));
		return (entry != null && entry.watch() == watch && entry.liveAt(now)) ? entry.value() : null;
	}

	/** The comparison and the write are atomic, as is the removal after a change. */
	private void keep(byte[] key, int token, ValueWithTtl found, Tracking.Watch watch, long sentAt) {
		byte[] value = found.value();
		boolean expires = found.remaining() != KeyCopy.NEVER;
		if (value == null || (expires && found.remaining() <= 0)) {
			return;
		}
		NearEntry entry = new NearEntry(value, watch, expires, sentAt + found.remaining() * 1_000_000);
		this.entries.compute(new NearKey(this, key), (name,
				present) -> (this.stripes.token(key) == token && this.tracking.isCurrent(watch)) ? entry : present);
	}

	private void pingIfDue(Tracking.Watch watch, long now) {
		if (this.tracking.shouldPing(watch, now)) {
			this.node.execute(new NodeCommand.Ping()).whenComplete((response, failure) -> {
				if (failure == null) {
					this.tracking.onResponse(watch, now);
				}
			});
		}
	}

	@Override
	public <R> CompletionStage<R> executeDirectly(NodeCommand<R> command) {
		List<byte[]> written = command.writes() ? command.keys() : List.of();
		written.forEach(this::forget);
		CompletionStage<R> response = this.node.execute(command);
		return written.isEmpty() ? response : response.whenComplete((done, failure) -> written.forEach(this::forget));
	}

	/** Invalidates a key, also if it is being read. */
	private void forget(byte[] key) {
		this.stripes.changed(key);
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
		this.tracking.began();
	}

	/** Values that were read in the ended watch are no longer used. */
	@Override
	public void onDisconnected() {
		if (this.tracking.ended()) {
			this.counters.lost();
		}
	}

	@Override
	public void changed(byte[] key) {
		this.counters.invalidated();
		forget(key);
	}

	@Override
	public void allChanged() {
		this.counters.lost();
		this.tracking.began();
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
		int token(byte[] key) {
			return this.counters.get(index(key));
		}

		void changed(byte[] key) {
			this.counters.incrementAndGet(index(key));
		}

		private static int index(byte[] key) {
			int hash = Arrays.hashCode(key) * 0x9E3779B9;
			return (hash ^ (hash >>> 16)) & (COUNT - 1);
		}

	}

}
