package dev.sm.internal.cache.replication;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.FencedOffException;
import org.jspecify.annotations.Nullable;

/**
 * Future result of a write to all nodes. It completes once enough nodes have executed the
 * write. It fails once too many have failed, or one has seen a newer owner. Thread-safe.
 *
 * @param <R> the type of a node's response
 */
final class WriteQuorum<R> extends CompletableFuture<R> {

	private final AtomicInteger missingResponses;

	private final AtomicInteger toleratedFailures;

	/**
	 * The largest response so far, where true is larger than false. So a delete reports
	 * that a key existed if any node of the quorum had it.
	 */
	private final AtomicReference<@Nullable R> largest = new AtomicReference<>();

	WriteQuorum(int nodes, int needed) {
		this.missingResponses = new AtomicInteger(needed);
		this.toleratedFailures = new AtomicInteger(nodes - needed);
	}

	/** Records the result of a node. */
	void onResult(@Nullable R response, @Nullable Throwable failure) {
		if (failure != null) {
			Throwable cause = Futures.unwrap(failure);
			if (cause instanceof FencedOffException || this.toleratedFailures.decrementAndGet() < 0) {
				completeExceptionally(cause);
			}
			return;
		}
		this.largest.updateAndGet((before) -> larger(before, Objects.requireNonNull(response)));
		if (this.missingResponses.decrementAndGet() == 0) {
			complete(this.largest.get());
		}
	}

	private static <R> R larger(@Nullable R one, R other) {
		if (one instanceof Boolean truth) {
			return truth ? one : other;
		}
		return (one instanceof Long first && other instanceof Long second && first > second) ? one : other;
	}

}
