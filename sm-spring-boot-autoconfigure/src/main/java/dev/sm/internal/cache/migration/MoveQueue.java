package dev.sm.internal.cache.migration;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.node.PoolNode;

/**
 * Queue of keys that were used on their old node while no scan is running. They move a
 * few at a time, after the response to the caller. If the queue is full, keys are
 * dropped: after the migration, such a key may be absent, but never outdated.
 */
final class MoveQueue {

	private static final int MAX_WAITING = 10_000;

	private final MigrationSupport tools;

	private final ArrayDeque<Wanted> waiting = new ArrayDeque<>();

	private boolean moving;

	MoveQueue(MigrationSupport tools) {
		this.tools = tools;
	}

	/** Adds a key to move; callable from any thread. */
	void add(byte[] key, PoolNode source, PoolNode target, long m) {
		this.tools.loop().execute(() -> {
			if (this.waiting.size() < MAX_WAITING) {
				this.waiting.add(new Wanted(key, source, target, m));
				next();
			}
		});
	}

	private void next() {
		Wanted first = this.waiting.poll();
		if (this.moving || first == null) {
			if (first != null) {
				this.waiting.addFirst(first);
			}
			return;
		}
		this.moving = true;
		List<byte[]> keys = new ArrayList<>();
		keys.add(first.key());
		while (keys.size() < CopyRateLimiter.MAX_BATCH && !this.waiting.isEmpty()
				&& this.waiting.peek().sameWay(first)) {
			keys.add(this.waiting.remove().key());
		}
		this.tools.mover()
			.move(first.m(), first.source(), first.target(), keys)
			.whenComplete((result, failure) -> this.tools.loop().execute(() -> {
				this.moving = false;
				next();
			}));
	}

	/** Key to move. */
	private record Wanted(byte[] key, PoolNode source, PoolNode target, long m) {

		boolean sameWay(Wanted other) {
			return this.source == other.source && this.target == other.target && this.m == other.m;
		}

	}

}
