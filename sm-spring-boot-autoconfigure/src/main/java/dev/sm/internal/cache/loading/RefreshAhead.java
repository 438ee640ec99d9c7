package dev.sm.internal.cache.loading;

import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

/**
 * Background reload of a value that can still be read. It uses the same lease as other
 * loads, and only runs if the lease is free. The new value only replaces the one that was
 * read, never a newer one. A failed reload keeps its lease, so that the next one waits
 * for the pool's load deadline.
 */
final class RefreshAhead {

	private final LoadSteps steps;

	private final byte[] seen;

	private final LoadMetadata metadata;

	RefreshAhead(LoadSteps steps, byte[] seen, LoadMetadata metadata) {
		this.steps = steps;
		this.seen = seen;
		this.metadata = metadata;
	}

	/**
	 * Starts the reload.
	 * @return a future that completes when the reload has ended, and fails if the loader
	 * or the node fails
	 */
	CompletableFuture<Boolean> start() {
		long claimed = this.steps.now();
		return this.steps.claim()
			.thenCompose((mine) -> mine ? claimed(claimed + this.steps.settings().deadline().toNanos())
					: CompletableFuture.completedFuture(false));
	}

	/** Another reload may have ended between the read of the metadata and the claim. */
	private CompletableFuture<Boolean> claimed(long end) {
		return this.steps.metadata().thenCompose((now) -> this.metadata.equals(now) ? load(end) : this.steps.release());
	}

	private CompletableFuture<Boolean> load(long end) {
		long began = this.steps.now();
		if (began - end >= 0) {
			return CompletableFuture.completedFuture(false);
		}
		return this.steps.loader().get().thenCompose((value) -> {
			long now = this.steps.now();
			return (now - end >= 0) ? CompletableFuture.completedFuture(false) : write(value, now - began);
		});
	}

	private CompletableFuture<Boolean> write(byte @Nullable [] value, long took) {
		return this.steps.replace(this.seen, value, took)
			.thenCompose((replaced) -> (value != null) ? this.steps.release() : this.steps.releaseEmpty());
	}

}
