package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Writer of operators' requests to the coordination store. Each transaction compares the
 * data that the request was checked against, so a stale check never takes effect.
 * Thread-safe. Blocks its caller until the store has responded.
 */
final class UserRequestWriter {

	private static final int ATTEMPTS = 8;

	private final CoordinationStore store;

	private final String service;

	private final ServiceKeys keys;

	private final FixedShardIds fixed;

	private final Duration timeout;

	private final LongSupplier clock;

	UserRequestWriter(CoordinationStore store, OwnershipSettings settings, ServiceSettings service,
			LongSupplier clock) {
		this.store = store;
		this.service = service.service();
		this.keys = ServiceKeys.of(settings.prefix(), service.service());
		this.fixed = new FixedShardIds(service.count());
		this.timeout = settings.requestTimeout();
		this.clock = clock;
	}

	/** Writes many specs at once. */
	SpecBatchWriter batch() {
		return new SpecBatchWriter(this.store, this.keys, this.fixed, () -> new StoreRequestDeadline(this.clock,
				this.timeout, "write the shards of service '" + this.service + "'"));
	}

	void add(ShardSpec spec) {
		write("add shard '" + spec.id() + "'", (calls) -> {
			if (this.fixed.contains(spec.id()) || get(calls, this.keys.spec(spec.id())) != null) {
				throw conflict(shard(spec.id()) + " exists already");
			}
			return Transaction.builder()
				.ifAbsent(this.keys.spec(spec.id()))
				.put(this.keys.spec(spec.id()), UserRequests.spec(spec));
		});
	}

	void update(ShardSpec spec) {
		write("update shard '" + spec.id() + "'", (calls) -> {
			String key = this.keys.spec(spec.id());
			return Transaction.builder()
				.ifUnchanged(key, specRevision(calls, spec.id()))
				.put(key, UserRequests.spec(spec));
		});
	}

	void remove(String shardId) {
		if (this.fixed.contains(shardId)) {
			throw conflict(shard(shardId) + " is one of " + this.fixed.count()
					+ " fixed shards and cannot be removed; 'count' defines their number");
		}
		write("remove shard '" + shardId + "'",
				(calls) -> Transaction.builder()
					.ifUnchanged(specKey(shardId), specRevision(calls, shardId))
					.delete(specKey(shardId))
					.delete(this.keys.move(shardId))
					.delete(this.keys.resume(shardId)));
	}

	void move(String shardId, String participantId) {
		write("move shard '" + shardId + "' to '" + participantId + "'", (calls) -> {
			Entry spec = get(calls, specKey(shardId));
			if (spec == null && !this.fixed.contains(shardId)) {
				throw noShard(shardId);
			}
			Entry participant = participant(calls, participantId);
			checkMayOwn(calls, shardId, spec, participantId, participant);
			return Transaction.builder()
				.ifUnchanged(specKey(shardId), revision(spec))
				.ifUnchanged(participant.key(), participant.revision())
				.ifAbsent(this.keys.drain(participantId))
				.put(this.keys.move(shardId), UserRequests.move(participantId));
		});
	}

	void drain(String participantId) {
		write("drain participant '" + participantId + "'", (calls) -> {
			Entry participant = participant(calls, participantId);
			return Transaction.builder()
				.ifUnchanged(participant.key(), participant.revision())
				.put(this.keys.drain(participantId), UserRequests.drain());
		});
	}

	void resume(String participantId) {
		write("resume participant '" + participantId + "'", (calls) -> {
			Entry drain = get(calls, participantKey(participantId, this.keys::drain));
			if (drain == null) {
				participant(calls, participantId);
				return null;
			}
			return Transaction.builder().ifUnchanged(drain.key(), drain.revision()).delete(drain.key());
		});
	}

	void resumeShard(String shardId) {
		write("resume shard '" + shardId + "'", (calls) -> {
			long revision = specRevision(calls, shardId);
			return Transaction.builder()
				.ifUnchanged(specKey(shardId), revision)
				.put(this.keys.resume(shardId), UserRequests.resume());
		});
	}

	private void write(String userRequest, Function<StoreRequestDeadline, Transaction.@Nullable Builder> attempt) {
		StoreRequestDeadline calls = new StoreRequestDeadline(this.clock, this.timeout,
				userRequest + " of service '" + this.service + "'");
		try {
			for (int i = 0; i < ATTEMPTS; i++) {
				Transaction.Builder transaction = attempt.apply(calls);
				if (transaction == null || calls.await(() -> this.store.commit(transaction.build())).applied()) {
					return;
				}
			}
		}
		catch (CorruptDocumentException ex) {
			throw new ShardManagerException(Kind.CONFLICT,
					"could not " + userRequest + ": cannot read the stored data: " + ex.getMessage(), ex);
		}
		throw calls.changedMeanwhile();
	}

	private void checkMayOwn(StoreRequestDeadline calls, String shardId, @Nullable Entry spec, String participantId,
			Entry participant) {
		if (get(calls, this.keys.drain(participantId)) != null) {
			throw conflict("participant '" + participantId + "' of service '" + this.service
					+ "' is draining; resume it first");
		}
		ShardSpec wanted = (spec != null) ? UserRequests.readSpec(shardId, spec.value()) : ShardSpec.of(shardId);
		String reason = Eligibility.reasonAgainst(wanted,
				Registration.decode(participant.value()).participant(participantId, false));
		if (reason != null) {
			throw conflict(shard(shardId) + " cannot go to participant '" + participantId + "': " + reason);
		}
	}

	/**
	 * Returns the revision of a shard's spec.
	 * @param calls sends the requests to the store
	 * @return the revision; 0 for a fixed shard without a spec of its own
	 */
	private long specRevision(StoreRequestDeadline calls, String shardId) {
		Entry spec = get(calls, specKey(shardId));
		if (spec == null && !this.fixed.contains(shardId)) {
			throw noShard(shardId);
		}
		return revision(spec);
	}

	private Entry participant(StoreRequestDeadline calls, String participantId) {
		Entry entry = get(calls, participantKey(participantId, this.keys::participant));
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

	private @Nullable Entry get(StoreRequestDeadline calls, String key) {
		return calls.await(() -> this.store.get(key));
	}

	private static long revision(@Nullable Entry entry) {
		return (entry != null) ? entry.revision() : 0;
	}

	private String shard(String shardId) {
		return "shard '" + shardId + "' of service '" + this.service + "'";
	}

	private ShardManagerException noShard(String shardId) {
		return new ShardManagerException(Kind.NOT_FOUND, shard(shardId) + " does not exist");
	}

	private ShardManagerException noParticipant(String participantId) {
		return new ShardManagerException(Kind.NOT_FOUND,
				"participant '" + participantId + "' of service '" + this.service + "' does not exist");
	}

	private static ShardManagerException conflict(String message) {
		return new ShardManagerException(Kind.CONFLICT, message);
	}

}
