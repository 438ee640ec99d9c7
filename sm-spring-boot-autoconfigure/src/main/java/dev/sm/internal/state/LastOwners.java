package dev.sm.internal.state;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.CountedShard;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.HandoffStateDocument;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Record of each shard's {@link LastOwner} in the coordination store. An owner writes it
 * before it serves. So it tells whether a copy of a state is the newest. Thread-safe.
 *
 * @param store the store, or {@code null} to record nothing
 */
record LastOwners(@Nullable CoordinationStore store, String prefix) {

	static final LastOwners NONE = new LastOwners(null, "/sm");

	@Nullable LastOwner get(Shard shard) throws IOException, InterruptedException {
		return owner(await(read(key(shard))));
	}

	/**
	 * Records an owner.
	 * @param owner the owner, or {@code null} if the shard has no state from now on
	 * @throws IOException if the store fails, or has a later owner
	 */
	void set(Shard shard, @Nullable LastOwner owner) throws IOException, InterruptedException {
		String key = key(shard);
		while (this.store != null) {
			Entry entry = await(read(key));
			LastOwner before = owner(entry);
			if (before != null && before.epoch() > shard.epoch()) {
				throw StateStore.late(shard, before.epoch());
			}
			Transaction.Builder change = Transaction.builder().ifUnchanged(key, (entry != null) ? entry.revision() : 0);
			Transaction transaction = ((owner != null) ? change.put(key, owner.encode()) : change.delete(key)).build();
			if ((owner == null && entry == null) || await(this.store.commit(transaction)).applied()) {
				return;
			}
		}
	}

	/**
	 * Reads the last owner without blocking.
	 * @param otherwise the owner to record again if the store has lost its data
	 */
	CompletionStage<@Nullable LastOwner> check(Shard shard, LastOwner otherwise) {
		String key = key(shard);
		return Futures.map(read(key), (entry) -> {
			if (entry == null && this.store != null) {
				this.store.commit(Transaction.builder().ifAbsent(key).put(key, otherwise.encode()).build());
			}
			return owner(entry);
		});
	}

	/**
	 * Returns what an owner has handed over, although the assignment does not name it:
	 * the shard had no owner for a while, or its next owner failed.
	 */
	byte @Nullable [] handed(Shard shard) throws IOException, InterruptedException {
		ServiceKeys keys = ServiceKeys.of(this.prefix, shard.service());
		Entry entry = await(read(OtherShard.isFormer(shard) ? keys.formerState(shard.id()) : keys.state(shard.id())));
		try {
			return (entry != null) ? HandoffStateDocument.decode(entry.value()).state() : null;
		}
		catch (CorruptDocumentException ex) {
			return null;
		}
	}

	/**
	 * Reads without blocking whether the number of fixed shards has changed since a
	 * shard, and all new ones have their states.
	 */
	CompletionStage<Boolean> isOutdated(Shard shard) {
		if (!(shard instanceof CountedShard counted) || counted.count() == 0) {
			return CompletableFuture.completedFuture(false);
		}
		return Futures.map(read(ServiceKeys.of(this.prefix, shard.service()).count()), (entry) -> {
			ShardCount count = (entry != null) ? ShardCount.decode(entry.value()) : null;
			return count != null && count.generation() > counted.generation() + ((count.former() > 0) ? 1 : 0);
		});
	}

	/** Finds out whether any shard of a service has a last owner. Never fails. */
	CompletableFuture<Boolean> any(String service) {
		return exists(Keys.child(Keys.child(this.prefix, ".states"), service));
	}

	/** Finds out whether any instance may still own shards of a service. Never fails. */
	CompletableFuture<Boolean> anyParticipant(String service) {
		return exists(ServiceKeys.of(this.prefix, service).participants());
	}

	private CompletableFuture<Boolean> exists(String prefix) {
		CoordinationStore store = this.store;
		if (store == null) {
			return CompletableFuture.completedFuture(false);
		}
		return Futures.send(() -> store.list(prefix))
			.handle((found, ex) -> ex == null && !found.entries().isEmpty())
			.toCompletableFuture();
	}

	/** Apart from the keys of the service, which other instances watch. */
	private String key(Shard shard) {
		return Keys.child(Keys.child(Keys.child(this.prefix, ".states"), shard.service()),
				PortableName.of(ShardStates.name(shard)));
	}

	private CompletionStage<@Nullable Entry> read(String key) {
		CoordinationStore store = this.store;
		return (store != null) ? Futures.<@Nullable Entry>send(() -> store.get(key))
				: CompletableFuture.<@Nullable Entry>completedFuture(null);
	}

	private static @Nullable LastOwner owner(@Nullable Entry entry) {
		return (entry != null) ? LastOwner.decode(entry.value()) : null;
	}

	private static <T extends @Nullable Object> T await(CompletionStage<T> stage)
			throws IOException, InterruptedException {
		try {
			return stage.toCompletableFuture().get();
		}
		catch (ExecutionException ex) {
			throw new IOException("the coordination store failed: " + Futures.reason(ex), ex.getCause());
		}
	}

}
