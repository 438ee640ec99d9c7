package dev.sm.internal.state.table;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;

import org.springframework.dao.DuplicateKeyException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A state table in memory, for an application that has no database and so runs as one
 * instance. The participants of a simulated cluster share one such table, so it checks
 * epochs as a database does. It is also its own strategy for durable states, because rows
 * in memory need no cache. Thread-safe.
 */
public final class InMemoryStateTable extends StateTable implements DurableStrategy {

	private final Map<StateKey, StateRow> rows = new ConcurrentHashMap<>();

	/** The receipts of all states, by the hash of their request. */
	private final Map<String, Receipt> receipts = new ConcurrentHashMap<>();

	/** The highest epoch that was seen for each shard. Guarded by this. */
	private final Map<ShardId, Long> epochs = new HashMap<>();

	/**
	 * The shards whose owner may have unwritten write-behind changes. Guarded by this.
	 */
	private final Set<ShardId> dirtyShards = new HashSet<>();

	private final KeyLocks locks = new KeyLocks();

	@Override
	public StateRow get(StateKey key, Shard shard) {
		return readLatest(key);
	}

	@Override
	public void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change,
			Supplier<List<Receipt>> receipts) {
		try (KeyLocks.Lock _ = this.locks.lock(key, KeyLocks.TIMEOUT)) {
			StateRow next = change.apply(readLatest(key));
			List<Receipt> newReceipts = receipts.get();
			// This stands in for the database's primary key. Another participant of a
			// simulated cluster may have committed the request since its lookup.
			if (newReceipts.stream().map(Receipt::requestHash).anyMatch(this.receipts::containsKey)) {
				throw new DuplicateKeyException("A request for state '" + key.state() + "' has already committed");
			}
			if (!write(List.of(new Change(key, shard, next)))) {
				throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
			}
			newReceipts.forEach((receipt) -> this.receipts.put(receipt.requestHash(), receipt));
		}
	}

	@Override
	public List<Receipt> findReceipts(StateKey key, List<String> requestHashes) {
		return requestHashes.stream().map(this.receipts::get).filter(Objects::nonNull).toList();
	}

	@Override
	public void deleteExpiredReceipts(long nowEpochMillis) {
		this.receipts.values().removeIf((receipt) -> receipt.expiresAtEpochMillis() <= nowEpochMillis);
	}

	@Override
	public boolean isInTransaction() {
		return TransactionSynchronizationManager.isActualTransactionActive();
	}

	@Override
	public synchronized boolean markDirty(Shard shard) {
		return tryRaiseEpoch(shard) && !this.dirtyShards.add(ShardId.of(shard));
	}

	@Override
	public synchronized void markClean(Shard shard) {
		if (tryRaiseEpoch(shard)) {
			this.dirtyShards.remove(ShardId.of(shard));
		}
	}

	/**
	 * Whether no owner with a higher epoch has used a shard. It also records this owner's
	 * epoch, which fences out all earlier owners.
	 */
	private boolean tryRaiseEpoch(Shard shard) {
		return this.epochs.merge(ShardId.of(shard), shard.epoch(), Math::max) == shard.epoch();
	}

	@Override
	public StateRow readLatest(StateKey key) {
		return this.rows.getOrDefault(key, StateRow.ABSENT);
	}

	@Override
	public synchronized boolean write(List<Change> changes) {
		if (!changes.stream().map(Change::shard).allMatch(this::tryRaiseEpoch)) {
			return false;
		}
		changes.forEach((change) -> this.rows.compute(change.key(),
				(key, old) -> (change.row().json != null) ? change.row() : null));
		return true;
	}

	@Override
	public Stream<Map.Entry<String, StateRow>> scan(String service, String state) {
		return this.rows.entrySet()
			.stream()
			.filter((row) -> row.getKey().service().equals(service) && row.getKey().state().equals(state))
			.map((row) -> Map.entry(row.getKey().key(), row.getValue()));
	}

	@Override
	public List<String> storedStates(String service) {
		return this.rows.keySet()
			.stream()
			.filter((key) -> key.service().equals(service))
			.map(StateKey::state)
			.distinct()
			.toList();
	}

	@Override
	public List<StateRow> sample(String service, String state, int limit) {
		return scan(service, state).limit(limit).map(Map.Entry::getValue).toList();
	}

	@Override
	public void deleteExpired(String service, String state, long writtenUntilEpochMillis) {
		scan(service, state).filter((row) -> row.getValue().writtenAtEpochMillis <= writtenUntilEpochMillis)
			.forEach((row) -> this.rows.remove(new StateKey(service, state, row.getKey()), row.getValue()));
	}

	/** Identifies a shard across all its owners, so without an epoch. */
	private record ShardId(String service, String id) {

		static ShardId of(Shard shard) {
			return new ShardId(shard.service(), shard.id());
		}

	}

}
