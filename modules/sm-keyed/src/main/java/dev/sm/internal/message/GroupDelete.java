package dev.sm.internal.message;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Deletes the rows of an inbox's listeners that have run without a transaction. While one
 * statement is under way, further rows gather, and then share a statement and its commit.
 * Thread-safe.
 */
final class GroupDelete {

	/**
	 * A statement that hangs, as on a dead connection, holds up the next only so long.
	 */
	private static final long MAX_WAIT_MILLIS = 100;

	private final MessageRemover remover;

	/** The group that takes further rows. Guarded by this. */
	private Group open = new Group(CompletableFuture.completedFuture(List.of()));

	GroupDelete(MessageRemover remover) {
		this.remover = remover;
	}

	/** Returns once the row is gone, or throws. */
	void remove(StoredMessage row) {
		Group group;
		boolean first;
		synchronized (this) {
			group = this.open;
			first = group.rows.isEmpty();
			group.rows.add(row);
		}
		if (first) {
			group.previous.handle((ids, failure) -> true)
				.completeOnTimeout(false, MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
				.join();
			synchronized (this) {
				this.open = new Group(group.deletedIds);
			}
			group.deletedIds.completeAsync(() -> this.remover.removeUnlocked(group.rows), Runnable::run);
		}
		// The group skips a locked row, so that only this key has to wait for the lock.
		if (!group.deletedIds.join().contains(row.id())) {
			this.remover.remove(row);
		}
	}

	private static final class Group {

		/** Completes with the statement of the group before. */
		private final CompletableFuture<?> previous;

		private final List<StoredMessage> rows = new ArrayList<>();

		private final CompletableFuture<List<String>> deletedIds = new CompletableFuture<>();

		Group(CompletableFuture<?> previous) {
			this.previous = previous;
		}

	}

}
