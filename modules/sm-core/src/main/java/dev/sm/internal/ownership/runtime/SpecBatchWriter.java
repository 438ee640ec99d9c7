package dev.sm.internal.ownership.runtime;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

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

	/** Reads the texts of all specs, by shard. */
	Map<String, String> texts() {
		Map<String, String> texts = new HashMap<>();
		readAll().forEach((key, entry) -> {
			String id = this.keys.path(key).shardId();
			if (id != null) {
				texts.put(id, entry.value());
			}
		});
		return texts;
	}

	/**
	 * Checks that the store can take a spec.
	 * @throws IllegalArgumentException if it cannot
	 */
	void check(ShardSpec spec) {
		Transaction.builder().put(this.keys.spec(spec.id()), UserRequests.encodeSpec(spec));
	}

	/**
	 * Writes the specs that differ from the stored ones. This is not atomic: after an
	 * exception, some may have been written.
	 */
	void write(Collection<ShardSpec> specs) {
		write(specs, Set.of(), (id, text) -> true);
	}

	/**
	 * Writes and removes specs, as far as what the store has may be replaced.
	 * @param replaceable tests a shard and its stored text, which is empty if it has none
	 * @return whether all changes were made
	 */
	boolean write(Collection<ShardSpec> specs, Collection<String> removed, BiPredicate<String, String> replaceable) {
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			Map<String, Entry> stored = (specs.size() + removed.size() > MAX_SINGLE_READS) ? readAll()
					: read(specs, removed);
			Batches batches = new Batches();
			// Removals come first, or a device whose id changes would be connected twice.
			boolean complete = addRemovals(removed, stored, replaceable, batches);
			complete &= addWrites(specs, stored, replaceable, batches);
			if (commit(batches.build())) {
				return complete;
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

	private boolean addWrites(Collection<ShardSpec> specs, Map<String, Entry> stored,
			BiPredicate<String, String> replaceable, Batches batches) {
		boolean complete = true;
		for (ShardSpec spec : specs) {
			String key = this.keys.spec(spec.id());
			String value = UserRequests.encodeSpec(spec);
			Entry entry = stored.get(key);
			boolean unchanged = (entry != null) ? entry.value().equals(value)
					: ShardCount.isFixed(spec.id(), this.fixedCount) && spec.equals(ShardSpec.of(spec.id()));
			if (!unchanged && !replaceable.test(spec.id(), (entry != null) ? entry.value() : "")) {
				complete = false;
			}
			else if (!unchanged) {
				Transaction.Builder batch = batches.next(value.length());
				// A new spec gets a condition only if it is the first of its batch. That
				// is enough to reject a delayed batch, or one that another instance has
				// already written. A condition for each spec would double the number of
				// transactions.
				if (entry != null || batch.size() == 0) {
					batch.ifUnchanged(key, revision(entry));
				}
				batch.put(key, value);
			}
		}
		return complete;
	}

	private boolean addRemovals(Collection<String> removed, Map<String, Entry> stored,
			BiPredicate<String, String> replaceable, Batches batches) {
		boolean complete = true;
		for (String id : removed) {
			Entry entry = stored.get(this.keys.spec(id));
			if (entry != null && !replaceable.test(id, entry.value())) {
				complete = false;
			}
			else if (entry != null) {
				batches.next(0)
					.ifUnchanged(entry.key(), entry.revision())
					.delete(entry.key())
					.delete(this.keys.move(id));
			}
		}
		return complete;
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
		private static final int SIZE_PER_SHARD = 3;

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
