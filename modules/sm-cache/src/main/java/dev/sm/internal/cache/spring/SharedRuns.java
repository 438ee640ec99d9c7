package dev.sm.internal.cache.spring;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;

/**
 * Runs the work for a key on one thread at a time. The callers that arrive during a run
 * share the next one, because the present one may have missed their changes. So a caller
 * waits for two runs at most. Thread-safe.
 */
final class SharedRuns<K, R> {

	private final Map<K, CompletableFuture<R>> running = new ConcurrentHashMap<>();

	private final Map<K, CompletableFuture<R>> next = new ConcurrentHashMap<>();

	/** Returns the result of a run that began after this call, or throws its failure. */
	R run(K key, Supplier<R> work) {
		CompletableFuture<R> own = new CompletableFuture<>();
		CompletableFuture<R> shared = this.next.putIfAbsent(key, own);
		if (shared != null) {
			return Futures.join(shared);
		}
		CompletableFuture<R> previous = this.running.put(key, own);
		if (previous != null) {
			previous.handle((result, failure) -> true).join();
		}
		this.next.remove(key);
		own.completeAsync(work, Runnable::run);
		this.running.remove(key, own);
		return Futures.join(own);
	}

}
