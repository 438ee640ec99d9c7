package dev.sm.internal.handler;

import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import dev.sm.internal.state.keyed.KeyedEntries;
import dev.sm.internal.state.keyed.MemoryStates;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The part of a service's state that its keyed states have in memory. Thread-safe for
 * different shards.
 */
final class KeyedPart {

	private final MemoryStates memory;

	private final boolean possible;

	/** The snapshots that were loaded for shards that are not added yet. */
	private final Map<String, Prepared> prepared = new ConcurrentHashMap<>();

	/**
	 * @param memory {@code null} for a service that cannot have keyed states
	 */
	KeyedPart(@Nullable MemoryStates memory) {
		this.possible = memory != null;
		this.memory = (memory != null) ? memory : new MemoryStates(() -> {
		});
	}

	/** Whether another release, or a later declaration, may give shards entries. */
	boolean isPossible() {
		return this.possible;
	}

	boolean isUsed() {
		return this.memory.isUsed();
	}

	/** Loads a snapshot while the owner still serves the shard. */
	void prepare(Shard shard, @Nullable StateBuffer snapshot) throws IOException {
		this.prepared.remove(shard.id());
		if (snapshot != null) {
			KeyedEntries entries = new KeyedEntries();
			entries.read(snapshot.open(0));
			this.prepared.put(shard.id(), new Prepared(snapshot.checksum(), entries));
		}
	}

	/** Loads a state, or only its changes if its snapshot was prepared. */
	void add(Shard shard, @Nullable StateParts parts) throws IOException {
		this.memory.remove(shard);
		KeyedEntries entries = takePrepared(shard, (parts != null) ? parts.snapshotChecksum() : "");
		if (entries == null) {
			entries = new KeyedEntries();
			if (parts != null) {
				entries.read(parts.snapshot());
			}
		}
		if (parts != null) {
			entries.read(parts.changes());
		}
		this.memory.add(shard, entries);
	}

	private @Nullable KeyedEntries takePrepared(Shard shard, String checksum) {
		Prepared known = this.prepared.remove(shard.id());
		return (known != null && known.checksum().equals(checksum)) ? known.entries() : null;
	}

	/** Notes that the handler has added a shard. */
	void open(Shard shard) {
		this.memory.open(shard);
	}

	KeyedEntries entries(Shard shard) {
		return Objects.requireNonNullElseGet(this.memory.entries(shard), KeyedEntries::new);
	}

	byte @Nullable [] drop(Shard shard, Callable<byte @Nullable []> drop) throws Exception {
		return this.memory.drop(shard, drop);
	}

	/** Ends all use of a shard's entries. */
	void remove(Shard shard) {
		this.prepared.remove(shard.id());
		this.memory.remove(shard);
	}

	private record Prepared(String checksum, KeyedEntries entries) {

	}

}
