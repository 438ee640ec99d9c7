package dev.sm.internal.ownership.runtime;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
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

	StoredRunLog(CoordinationStore store, ServiceKeys keys, Duration timeout) {
		this.store = store;
		this.keys = keys;
		this.timeout = timeout;
	}

	@Override
	public @Nullable Entry read(Shard shard, String task) {
		return operation("read", shard).begin()
			.await(() -> this.store.get(key(shard, task))
				.thenApply((entry) -> (entry != null) ? RunDocument.decode(entry.value()).entry() : null));
	}

	@Override
	public void write(Shard shard, String task, Entry entry) {
		StoreOperation operation = operation("write", shard);
		BlockingStore store = operation.begin();
		String key = key(shard, task);
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			dev.sm.coordination.Entry last = store.get(key);
			if (last != null && RunDocument.decode(last.value()).epoch() > shard.epoch()) {
				throw new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
			}
			Transaction transaction = Transaction.builder()
				.ifUnchanged(key, (last != null) ? last.revision() : 0)
				.put(key, new RunDocument(shard.epoch(), entry).encode())
				.build();
			if (store.commit(transaction)) {
				return;
			}
		}
		throw operation.keptChanging();
	}

	private String key(Shard shard, String task) {
		return this.keys.run(shard.id(), task);
	}

	private StoreOperation operation(String action, Shard shard) {
		return new StoreOperation(this.store, this.timeout, action + " the run log of shard '" + shard.id() + "'");
	}

}
