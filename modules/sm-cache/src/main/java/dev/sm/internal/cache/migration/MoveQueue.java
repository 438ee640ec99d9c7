package dev.sm.internal.cache.migration;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

import dev.sm.internal.cache.topology.MigrationHooks;
import dev.sm.internal.cache.topology.Transfer;

/**
 * Moves the keys that the application uses during a passive migration, in which no job
 * copies them. They move in the background, one batch at a time, on the event loop.
 * <p>
 * A key is dropped if the queue is full or its move fails. That is acceptable for a
 * cache: after the migration, such a key may be absent, but never outdated.
 */
final class MoveQueue {

	private static final int MAX_WAITING = 10_000;

	private final Executor loop;

	private final MigrationHooks migration;

	/** Has each key once, so that a busy key cannot crowd out the others. */
	private final Map<ByteBuffer, Transfer> waiting = new LinkedHashMap<>();

	private boolean moving;

	MoveQueue(Executor loop, MigrationHooks migration) {
		this.loop = loop;
		this.migration = migration;
	}

	/** Adds a key to move; callable from any thread. */
	void add(Transfer transfer, byte[] key) {
		this.loop.execute(() -> {
			if (this.waiting.size() < MAX_WAITING) {
				this.waiting.put(ByteBuffer.wrap(key), transfer);
				moveNextBatch();
			}
		});
	}

	private void moveNextBatch() {
		if (this.moving || this.waiting.isEmpty()) {
			return;
		}
		this.moving = true;
		Transfer transfer = this.waiting.values().iterator().next();
		List<byte[]> keys = new ArrayList<>();
		Iterator<Map.Entry<ByteBuffer, Transfer>> queued = this.waiting.entrySet().iterator();
		while (keys.size() < CopyRateLimiter.MAX_BATCH && queued.hasNext()) {
			Map.Entry<ByteBuffer, Transfer> next = queued.next();
			if (!next.getValue().equals(transfer)) {
				break;
			}
			keys.add(next.getKey().array());
			queued.remove();
		}
		this.migration.move(transfer, keys).whenComplete((result, failure) -> this.loop.execute(() -> {
			this.moving = false;
			moveNextBatch();
		}));
	}

}
