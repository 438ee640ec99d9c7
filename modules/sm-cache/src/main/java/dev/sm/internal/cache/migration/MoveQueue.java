package dev.sm.internal.cache.migration;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.node.PoolNode;

/**
 * Moves the keys that the application uses during a passive migration, in which no job
 * copies them. They move in the background, one batch at a time, on the event loop.
 * <p>
 * A key is dropped if the queue is full or its move fails. That is acceptable for a
 * cache: after the migration, such a key may be absent, but never outdated.
 */
final class MoveQueue {

	private static final int MAX_WAITING = 10_000;

	private final MigrationSupport support;

	private final ArrayDeque<QueuedKey> waiting = new ArrayDeque<>();

	private boolean moving;

	MoveQueue(MigrationSupport support) {
		this.support = support;
	}

	/** Adds a key to move; callable from any thread. */
	void add(byte[] key, PoolNode source, PoolNode target, long migrationId) {
		this.support.loop().execute(() -> {
			if (this.waiting.size() < MAX_WAITING) {
				this.waiting.add(new QueuedKey(key, source, target, migrationId));
				moveNextBatch();
			}
		});
	}

	private void moveNextBatch() {
		if (this.moving || this.waiting.isEmpty()) {
			return;
		}
		QueuedKey first = this.waiting.remove();
		this.moving = true;
		List<byte[]> keys = new ArrayList<>();
		keys.add(first.key());
		while (keys.size() < CopyRateLimiter.MAX_BATCH && !this.waiting.isEmpty()
				&& this.waiting.peek().canMoveWith(first)) {
			keys.add(this.waiting.remove().key());
		}
		this.support.mover()
			.move(first.migrationId(), first.source(), first.target(), keys)
			.whenComplete((result, failure) -> this.support.loop().execute(() -> {
				this.moving = false;
				moveNextBatch();
			}));
	}

	private record QueuedKey(byte[] key, PoolNode source, PoolNode target, long migrationId) {

		boolean canMoveWith(QueuedKey other) {
			return this.source == other.source && this.target == other.target && this.migrationId == other.migrationId;
		}

	}

}
