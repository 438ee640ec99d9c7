package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.Set;
import java.util.function.Function;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Checks the requests that reach a {@link DefaultShardManager}, and writes them to the
 * store. Each transaction requires that the keys that were checked are unchanged. If they
 * have changed, the request is checked again. Thread-safe. Blocks its caller until the
 * store has responded.
 */
final class UserRequestWriter {

	private static final int ATTEMPTS = 8;

	private final CoordinationStore store;

	private final String service;

	private final ServiceKeys keys;

	private final int fixedCount;

	private final Duration timeout;

	UserRequestWriter(CoordinationStore store, OwnershipSettings settings, ServiceSettings service) {
		this.store = store;
		this.service = service.service();
		this.keys = ServiceKeys.of(settings.prefix(), service.service());
		this.fixedCount = service.count();
		this.timeout = settings.requestTimeout();
	}

	/** Returns a writer that writes many specs in batches. */
	SpecBatchWriter batch() {
		return new SpecBatchWriter(this.keys, this.fixedCount,
				new StoreOperation(this.store, this.timeout, "write the shards of service '" + this.service + "'"));
	}

	void add(ShardSpec spec) {
		write("add shard '" + spec.id() + "'", (store) -> {
			if (ShardCount.isFixed(spec.id(), this.fixedCount) || store.get(this.keys.spec(spec.id())) != null) {
				throw conflict(describeShard(spec.id()) + " exists already");
			}
			return Transaction.builder()
				.ifAbsent(this.keys.spec(spec.id()))
				.put(this.keys.spec(spec.id()), UserRequests.encodeSpec(spec));
		});
	}

	void update(ShardSpec spec) {
		write("update shard '" + spec.id() + "'", (store) -> {
			String key = this.keys.spec(spec.id());
			return Transaction.builder()
				.ifUnchanged(key, specRevision(store, spec.id()))
				.put(key, UserRequests.encodeSpec(spec));
		});
	}

	void remove(String shardId) {
		if (ShardCount.isFixed(shardId, this.fixedCount)) {
			throw conflict(describeShard(shardId) + " is one of " + this.fixedCount
					+ " fixed shards and cannot be removed; 'count' defines their number");
		}
		write("remove shard '" + shardId + "'",
				(store) -> Transaction.builder()
					.ifUnchanged(specKey(shardId), specRevision(store, shardId))
					.delete(specKey(shardId))
					.delete(this.keys.move(shardId)));
	}

	void move(String shardId, String participantId) {
		write("move shard '" + shardId + "' to '" + participantId + "'", (store) -> {
			Entry spec = store.get(specKey(shardId));
			if (spec == null && !ShardCount.isFixed(shardId, this.fixedCount)
					&& !offers(store, participantId, shardId)) {
				throw noShard(shardId);
			}
			Entry participant = requireParticipant(store, participantId);
			checkMayOwn(store, shardId, spec, participantId, participant);
			return Transaction.builder()
				.ifUnchanged(specKey(shardId), SpecBatchWriter.revision(spec))
				.ifUnchanged(participant.key(), participant.revision())
				.ifAbsent(this.keys.drain(participantId))
				.put(this.keys.move(shardId), UserRequests.encodeMove(participantId));
		});
	}

	void drain(String participantId) {
		write("drain participant '" + participantId + "'", (store) -> {
			Entry participant = requireParticipant(store, participantId);
			return Transaction.builder()
				.ifUnchanged(participant.key(), participant.revision())
				.put(this.keys.drain(participantId), UserRequests.encodeDrain());
		});
	}

	void resume(String participantId) {
		write("resume participant '" + participantId + "'", (store) -> {
			Entry drain = store.get(participantKey(participantId, this.keys::drain));
			if (drain == null) {
				requireParticipant(store, participantId);
				return null;
			}
			return Transaction.builder().ifUnchanged(drain.key(), drain.revision()).delete(drain.key());
		});
	}

	/**
	 * Commits a request, and retries it after a conflict.
	 * @param userRequest completes the sentence "could not ..."
	 * @param attempt checks the request and returns its transaction, or {@code null} if
	 * there is nothing to write
	 */
	private void write(String userRequest, Function<BlockingStore, Transaction.@Nullable Builder> attempt) {
		StoreOperation operation = new StoreOperation(this.store, this.timeout,
				userRequest + " of service '" + this.service + "'");
		BlockingStore store = operation.begin();
		try {
			for (int i = 0; i < ATTEMPTS; i++) {
				Transaction.Builder transaction = attempt.apply(store);
				if (transaction == null || store.commit(transaction.build())) {
					return;
				}
			}
		}
		catch (CorruptDocumentException ex) {
			throw new ShardManagerException(Kind.CONFLICT,
					"could not " + userRequest + ": cannot read the stored data: " + ex.getMessage(), ex);
		}
		throw operation.keptChanging();
	}

	/** Whether a participant offers a shard. Throws if it offers only other shards. */
	private boolean offers(BlockingStore store, String participantId, String shardId) {
		Entry participant = store.get(participantKey(participantId, this.keys::participant));
		Set<String> offered = (participant != null) ? Registration.decode(participant.value()).offered().shards()
				: Set.of();
		if (!offered.isEmpty() && !offered.contains(shardId)) {
			throw conflict("participant '" + participantId + "' does not offer " + describeShard(shardId));
		}
		return !offered.isEmpty();
	}

	private void checkMayOwn(BlockingStore store, String shardId, @Nullable Entry spec, String participantId,
			Entry participant) {
		if (store.get(this.keys.drain(participantId)) != null) {
			throw conflict("participant '" + participantId + "' of service '" + this.service
					+ "' is draining; resume it first");
		}
		ShardSpec wanted = (spec != null) ? UserRequests.readSpec(shardId, spec.value()) : ShardSpec.of(shardId);
		String reason = Eligibility.reasonAgainst(wanted,
				Registration.decode(participant.value()).participant(participantId, false));
		if (reason != null) {
			throw conflict(describeShard(shardId) + " cannot go to participant '" + participantId + "': " + reason);
		}
	}

	/**
	 * Returns the revision of a shard's spec.
	 * @return the revision; 0 for a fixed shard without a spec of its own
	 */
	private long specRevision(BlockingStore store, String shardId) {
		Entry spec = store.get(specKey(shardId));
		if (spec == null && !ShardCount.isFixed(shardId, this.fixedCount)) {
			throw noShard(shardId);
		}
		return SpecBatchWriter.revision(spec);
	}

	private Entry requireParticipant(BlockingStore store, String participantId) {
		Entry entry = store.get(participantKey(participantId, this.keys::participant));
		if (entry == null) {
			throw noParticipant(participantId);
		}
		return entry;
	}

	private String specKey(String shardId) {
		try {
			return this.keys.spec(shardId);
		}
		catch (IllegalArgumentException ex) {
			throw noShard(shardId);
		}
	}

	private String participantKey(String participantId, Function<String, String> key) {
		try {
			return key.apply(participantId);
		}
		catch (IllegalArgumentException ex) {
			throw noParticipant(participantId);
		}
	}

	private String describeShard(String shardId) {
		return "shard '" + shardId + "' of service '" + this.service + "'";
	}

	private ShardManagerException noShard(String shardId) {
		return new ShardManagerException(Kind.NOT_FOUND, describeShard(shardId) + " does not exist");
	}

	private ShardManagerException noParticipant(String participantId) {
		return new ShardManagerException(Kind.NOT_FOUND,
				"participant '" + participantId + "' of service '" + this.service + "' does not exist");
	}

	private static ShardManagerException conflict(String message) {
		return new ShardManagerException(Kind.CONFLICT, message);
	}

}
