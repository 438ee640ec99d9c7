package dev.sm.internal.ownership;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;

/**
 * Tracks the streams and futures that keyed methods have returned and that have not yet
 * ended, for one ownership of a shard. While a key has any, its live objects do not count
 * as idle. If such an object is removed anyway, the results are <em>cut off</em>, because
 * nothing would complete them any more. Thread-safe.
 */
public final class OpenResults {

	/** The result whose callbacks this thread is running. */
	private static final ThreadLocal<OpenResult> CURRENT = new ThreadLocal<>();

	private final Map<String, Set<OpenResult>> byKey = new HashMap<>();

	public synchronized OpenResult open(String key) {
		OpenResult result = new OpenResult(key);
		this.byKey.computeIfAbsent(key, (absent) -> new HashSet<>()).add(result);
		return result;
	}

	private synchronized void remove(OpenResult result) {
		this.byKey.computeIfPresent(result.key, (same, open) -> (open.remove(result) && open.isEmpty()) ? null : open);
	}

	public synchronized boolean hasAny(String key) {
		return this.byKey.containsKey(key);
	}

	/**
	 * Cuts off a key's results, and returns a future that completes once all are closed.
	 */
	public CompletableFuture<?> cutOff(String key) {
		List<OpenResult> results;
		synchronized (this) {
			results = List.copyOf(this.byKey.getOrDefault(key, Set.of()));
		}
		results.forEach((result) -> result.cutOff.complete(true));
		return CompletableFuture
			.allOf(results.stream().map((result) -> result.closed).toArray(CompletableFuture<?>[]::new));
	}

	/**
	 * Whether this thread runs a callback of a result that was cut off. It must not reach
	 * the key's next object: a late "player has left" would remove a player who has just
	 * joined that one.
	 */
	public static boolean isCurrentCutOff() {
		OpenResult current = CURRENT.get();
		return current != null && current.cutOff.isDone();
	}

	/**
	 * Whether this thread runs a callback of a result whose caller gets nothing more from
	 * it.
	 */
	public static boolean hasCurrentEnded() {
		OpenResult current = CURRENT.get();
		return current != null && current.ended;
	}

	/** One stream or future. */
	public final class OpenResult {

		private final String key;

		private final CompletableFuture<Boolean> cutOff = new CompletableFuture<>();

		private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

		private volatile boolean ended;

		private OpenResult(String key) {
			this.key = key;
		}

		/**
		 * Returns a future that completes when this result is cut off. A caller may also
		 * complete it, to cut the result off. Dependent actions must not block.
		 */
		public CompletableFuture<Boolean> cutOff() {
			return this.cutOff;
		}

		/**
		 * Runs a task that calls the application's callbacks, which may then use the
		 * shard.
		 */
		public void runFor(Shard shard, Runnable task) {
			CURRENT.set(this);
			try {
				CurrentShard.runFor(shard, () -> {
					task.run();
					return null;
				});
			}
			catch (ShardNotHeldException ex) {
				// A callback wanted to clean up in an object that is gone.
			}
			finally {
				CURRENT.remove();
			}
		}

		/** Notes that all further callbacks only clean up. */
		public void markEnded() {
			this.ended = true;
		}

		public void close() {
			remove(this);
			this.closed.complete(true);
		}

	}

}
