package dev.sm.internal.state.receipt;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.QueryTimeoutException;

/**
 * Looks up receipts, with one query at a time for each key, so that a hot key does not
 * exhaust the connection pool. The requests that arrive during a query form a batch, and
 * the first of them runs the next query for the whole batch. A request never gets the
 * result of a query that began before the request arrived, because such a query could
 * miss a recent commit. Thread-safe; starts no thread.
 */
final class ReceiptFinder {

	/**
	 * For each key, the batch that requests can still join, because its query has not
	 * started yet.
	 */
	private final Map<StateKey, Batch> openBatches = new ConcurrentHashMap<>();

	/** A key's lock is held while its query runs. */
	private final KeyLocks queryLocks = new KeyLocks();

	private final ReceiptStore store;

	ReceiptFinder(ReceiptStore store) {
		this.store = store;
	}

	/** Returns the committed receipt of a request, or {@code null} if it has none. */
	@Nullable Receipt find(StateKey key, String requestHash) {
		Batch own = new Batch(requestHash);
		Batch batch = this.openBatches.merge(key, own, Batch::addAll);
		if (batch == own) {
			// Defer interrupts during the query. An interrupt of this thread would
			// otherwise fail all requests of the batch.
			InterruptScope.deferDuring(() -> query(key, batch));
		}
		Futures.await(batch.receipts, KeyLocks.TIMEOUT);
		if (!batch.receipts.isDone()) {
			throw new QueryTimeoutException("The lookup of a request id in state '" + key.state()
					+ "' timed out or was interrupted. Retry the request with the same id");
		}
		return Futures.join(batch.receipts)
			.stream()
			.filter((receipt) -> receipt.requestHash().equals(requestHash))
			.findFirst()
			.orElse(null);
	}

	/** Waits for the key's previous query, closes the batch, and runs its query. */
	private void query(StateKey key, Batch batch) {
		try (KeyLocks.Lock _ = this.queryLocks.lock(key, KeyLocks.TIMEOUT)) {
			this.openBatches.remove(key, batch);
			batch.receipts.complete(this.store.findReceipts(key, batch.requestHashes));
		}
		catch (RuntimeException | Error ex) {
			// The batch is still open if the wait for the lock has timed out.
			this.openBatches.remove(key, batch);
			batch.receipts.completeExceptionally(ex);
		}
	}

	/** The requests that share one query. */
	private static final class Batch {

		/**
		 * The hashes of the requests to look up. The list needs no lock, because it is
		 * modified only inside {@code merge} on the map of open batches, and read only
		 * after the batch has been removed from that map.
		 */
		private final List<String> requestHashes = new ArrayList<>();

		private final CompletableFuture<List<Receipt>> receipts = new CompletableFuture<>();

		Batch(String requestHash) {
			this.requestHashes.add(requestHash);
		}

		Batch addAll(Batch later) {
			this.requestHashes.addAll(later.requestHashes);
			return this;
		}

	}

}
