package dev.sm.internal.ownership.runtime;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Writes and removes many shard specs, in a few concurrent transactions. Specs that the
 * store has already are not written again. Thread-safe. Blocks its caller until the store
 * has responded.
 */
final class SpecBatchWriter {

	private static final int ATTEMPTS = 8;

	private static final int MAX_IN_FLIGHT = 16;

	/** Up to this many specs are read one by one. For more, all specs are listed. */
	private static final int MAX_SINGLE_READS = 16;

	private final ServiceKeys keys;

	/** The number of fixed shards, which exist without a spec. */
	private final int fixedCount;

	private final StoreOperation operation;

	SpecBatchWriter(ServiceKeys keys, int fixedCount, StoreOperation operation) {
		this.keys = keys;
		this.fixedCount = fixedCount;
		this.operation = operation;
	}

	/** The ids of all shards that have a spec. */
	Set<String> ids() {
		return readAll().keySet()
			.stream()
			.map((key) -> this.keys.path(key).shardId())
			.filter(Objects::nonNull)
			.collect(Collectors.toCollection(TreeSet::new));
	}

	/**
	 * Checks that the store can take a spec.
	 * @throws IllegalArgumentException if it cannot
	 */
	void check(ShardSpec spec) {
		Transaction.builder().put(this.keys.spec(spec.id()), UserRequests.spec(spec));
	}

	/**
	 * Writes the specs that differ from the stored ones, and starts over after a
	 * conflict. This is not atomic: after an exception, some may have been written.
	 * @param removed the ids of the shards to remove
	 */
	void write(Collection<ShardSpec> specs, Collection<String> removed) {
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			Map<String, Entry> stored = (specs.size() + removed.size() > MAX_SINGLE_READS) ? readAll()
					: read(specs, removed);
			if (commit(transactions(specs, removed, stored))) {
				return;
			}
		}
		throw this.operation.keptChanging();
	}

	private Map<String, Entry> readAll() {
		Map<String, Entry> stored = new HashMap<>();
		this.operation.begin().list(this.keys.specs()).entries().forEach((entry) -> stored.put(entry.key(), entry));
		return stored;
	}

	private Map<String, Entry> read(Collection<ShardSpec> specs, Collection<String> removed) {
		BlockingStore store = this.operation.begin();
		Map<String, Entry> stored = new HashMap<>();
		List<String> ids = new ArrayList<>(removed);
		specs.forEach((spec) -> ids.add(spec.id()));
		for (String id : ids) {
			Entry entry = store.get(this.keys.spec(id));
			if (entry != null) {
				stored.put(entry.key(), entry);
			}
		}
		return stored;
	}

	private List<Transaction> transactions(Collection<ShardSpec> specs, Collection<String> removed,
			Map<String, Entry> stored) {
		Batches batches = new Batches();
		for (ShardSpec spec : specs) {
			String key = this.keys.spec(spec.id());
			String value = UserRequests.spec(spec);
			Entry entry = stored.get(key);
			boolean unchanged = (entry != null) ? entry.value().equals(value)
					: ShardCount.isFixed(spec.id(), this.fixedCount) && spec.equals(ShardSpec.of(spec.id()));
			if (!unchanged) {
				Transaction.Builder batch = batches.next(value.length());
				// A new spec is compared only if it is the first of its batch. That stops
				// a batch that is late, or that another instance has written. Comparing
				// each one would double the number of transactions.
				if (entry != null || batch.size() == 0) {
					batch.ifUnchanged(key, revision(entry));
				}
				batch.put(key, value);
			}
		}
		for (String id : removed) {
			Entry entry = stored.get(this.keys.spec(id));
			if (entry != null) {
				batches.next(0)
					.ifUnchanged(entry.key(), entry.revision())
					.delete(entry.key())
					.delete(this.keys.move(id))
					.delete(this.keys.resume(id));
			}
		}
		return batches.build();
	}

	/** The revision that a transaction must expect of a key; 0 if it is absent. */
	static long revision(@Nullable Entry entry) {
		return (entry != null) ? entry.revision() : 0;
	}

	/**
	 * Commits specs in batches, and returns whether no other instance changed them
	 * meanwhile.
	 */
	private boolean commit(List<Transaction> transactions) {
		boolean applied = true;
		for (int from = 0; from < transactions.size(); from += MAX_IN_FLIGHT) {
			BlockingStore store = this.operation.begin();
			List<CompletableFuture<CommitResult>> results = transactions
				.subList(from, Math.min(from + MAX_IN_FLIGHT, transactions.size()))
				.stream()
				.map((transaction) -> this.operation.store().commit(transaction).toCompletableFuture())
				.toList();
			for (CompletableFuture<CommitResult> result : results) {
				applied &= store.await(() -> result).applied();
			}
		}
		return applied;
	}

	/** Builder of transactions that do not exceed the limits of any store. */
	private static final class Batches {

		/** The maximum number of compares and operations for one shard. */
		private static final int SIZE_PER_SHARD = 4;

		private static final int MAX_VALUE_CHARS = Transaction.MAX_BYTES / 4;

		private final List<Transaction.Builder> builders = new ArrayList<>();

		Transaction.Builder next(int valueChars) {
			Transaction.Builder last = this.builders.isEmpty() ? null : this.builders.get(this.builders.size() - 1);
			if (last == null || last.size() + SIZE_PER_SHARD > Transaction.MAX_SIZE
					|| last.bytes() / 3 + valueChars > MAX_VALUE_CHARS) {
				last = Transaction.builder();
				this.builders.add(last);
			}
			return last;
		}

		List<Transaction> build() {
			return this.builders.stream().map(Transaction.Builder::build).toList();
		}

	}

}
