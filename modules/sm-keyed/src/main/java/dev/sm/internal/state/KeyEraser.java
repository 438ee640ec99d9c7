package dev.sm.internal.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.message.MessageErasure;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.live.LiveObjects;
import dev.sm.internal.state.table.DurableStrategy;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateRow;
import dev.sm.internal.state.table.StateTable;
import dev.sm.internal.state.writebehind.WriteBehind;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Removes the values, messages, timers and live objects of a key in one transaction. It
 * first stops all that has a copy of them in memory, in the order in which the
 * application's code takes its locks: listeners, live objects, and write-behind updates.
 *
 * @param durable deletes the rows of all states, including write-behind ones
 * @param writeBehind is {@code null} if the service has no such state
 */
record KeyEraser(StateTable table, StateCache cache, DurableStrategy durable, @Nullable WriteBehind writeBehind,
		LiveObjects liveObjects) {

	/**
	 * Erases a key, in this thread's transaction if it has one.
	 * @param declared the states of this release, which may have no rows yet
	 * @param inboxes stops the deliveries of the key, if the service has an inbox
	 */
	void erase(Shard shard, String key, List<String> declared, Supplier<@Nullable MessageErasure> inboxes) {
		Set<String> states = new TreeSet<>(declared);
		states.addAll(this.table.storedStates(shard.service()));
		List<StateKey> keys = states.stream().map((state) -> new StateKey(shard.service(), state, key)).toList();
		Deque<Runnable> releases = new ArrayDeque<>();
		try {
			MessageErasure messages = inboxes.get();
			if (messages != null) {
				releases.push(messages::end);
			}
			this.liveObjects.eraseAfter(shard, key, () -> {
				keys.forEach((each) -> hold(each, shard, releases));
				// Until the commit, another thread can make an object from the old
				// values.
				releases.push(() -> this.liveObjects.erase(shard, key));
				this.table.atomically(shard, () -> delete(keys, shard, messages));
			});
		}
		finally {
			afterTransaction(() -> releases.forEach(Runnable::run));
		}
	}

	/**
	 * Keeps a value out of the write-behind buffer and the cache until it is released.
	 */
	private void hold(StateKey key, Shard shard, Deque<Runnable> releases) {
		if (this.writeBehind != null) {
			releases.push(this.writeBehind.flushAndLock(key, shard)::close);
		}
		StateCache.Access write = this.cache.beginWrite(key);
		this.cache.invalidate(key);
		releases.push(() -> {
			this.table.recordWrite(key);
			// This outcome caches nothing, which is right however the transaction has
			// ended.
			this.cache.endWrite(write, Outcome.ROLLED_BACK, null);
		});
	}

	private void delete(List<StateKey> keys, Shard shard, @Nullable MessageErasure messages) {
		keys.forEach((each) -> this.durable.update(each, shard, Expiry.NEVER, (current) -> StateRow.ABSENT));
		// Last, because an update that was under way may have sent a message.
		if (messages != null) {
			messages.delete();
		}
	}

	private static void afterTransaction(Runnable action) {
		if (!TransactionSynchronizationManager.isActualTransactionActive()
				|| !TransactionSynchronizationManager.isSynchronizationActive()) {
			action.run();
			return;
		}
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				action.run();
			}

		});
	}

}
