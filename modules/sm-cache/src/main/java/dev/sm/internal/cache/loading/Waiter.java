package dev.sm.internal.cache.loading;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.cache.loading.Waiters.Turn;
import org.jspecify.annotations.Nullable;

/**
 * A caller that has missed a key. It gives up waiting for the loads of others when its
 * time is over, or when two of them have given no value. Without the second limit, all
 * callers of a failing loader would take their turns one after the other.
 * <p>
 * It gives up only after it has seen another load. Otherwise a node that takes longer to
 * answer than a caller may wait would never get a value. Has no clock. Thread-safe.
 */
final class Waiter {

	private static final int MAX_LOADS = 2;

	private final CompletableFuture<Turn> turn = new CompletableFuture<>();

	private final Set<String> loads = ConcurrentHashMap.newKeySet();

	private volatile boolean waited;

	private volatile boolean timedOut;

	CompletableFuture<Turn> turn() {
		return this.turn;
	}

	/**
	 * Called when the key has no value, and another caller loads it.
	 * @param load identifies that load, if it is known
	 */
	void onOtherLoad(@Nullable String load) {
		this.waited = true;
		if (load != null) {
			this.loads.add(load);
		}
		if (this.timedOut || this.loads.size() > MAX_LOADS) {
			giveUp();
		}
	}

	void onTimeout() {
		this.timedOut = true;
		if (this.waited) {
			giveUp();
		}
	}

	/** Lets the caller load without a lease, unless its wait has already ended. */
	private void giveUp() {
		this.turn.complete(new Turn.Load(null));
	}

}
