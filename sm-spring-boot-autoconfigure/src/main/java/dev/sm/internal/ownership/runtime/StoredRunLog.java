package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.function.LongSupplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.RunLog;
import dev.sm.internal.ownership.document.RunDocument;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

/**
 * Run log in the coordination store, with one key for each task of a shard.
 */
final class StoredRunLog implements RunLog {

	private static final int ATTEMPTS = 3;

	private final CoordinationStore store;

	private final ServiceKeys keys;

	private final Duration timeout;

	private final LongSupplier clock;

	StoredRunLog(CoordinationStore store, ServiceKeys keys, Duration timeout, LongSupplier clock) {
		this.store = store;
		this.keys = keys;
		this.timeout = timeout;
		this.clock = clock;
	}

	@Override
	public @Nullable Entry read(Shard shard, String task) {
		return calls("read", shard).await(() -> this.store.get(key(shard, task))
			.thenApply((entry) -> (entry != null) ? RunDocument.decode(entry.value()).entry() : null));
	}

	@Override
	public void write(Shard shard, String task, Entry entry) {
		StoreRequestDeadline calls = calls("write", shard);
		String key = key(shard, task);
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			dev.sm.coordination.Entry last = calls.await(() -> this.store.get(key));
			if (last != null && RunDocument.decode(last.value()).epoch() > shard.epoch()) {
				throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
			}
			Transaction transaction = Transaction.builder()
				.ifUnchanged(key, (last != null) ? last.revision() : 0)
				.put(key, new RunDocument(shard.epoch(), entry).encode())
				.build();
			if (calls.await(() -> this.store.commit(transaction)).applied()) {
				return;
			}
		}
		throw calls.changedMeanwhile();
	}

	private String key(Shard shard, String task) {
		return this.keys.run(shard.id(), task);
	}

	private StoreRequestDeadline calls(String verb, Shard shard) {
		return new StoreRequestDeadline(this.clock, this.timeout, verb + " the run log of shard '" + shard.id() + "'");
	}

}
