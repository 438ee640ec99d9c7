package dev.sm.internal.cache.loading;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

/**
 * Load of an absent key by only one of all instances. The instance that acquires the
 * lease of the key loads the value, and writes it if the key is still absent. The others
 * poll for the value. The lease expires after the pool's load deadline, so that another
 * instance can take over from a dead one. After that time, by its own clock, a late
 * loader no longer writes its value.
 * <p>
 * Completes with the encoded value, or {@code null} if there is none.
 */
final class LeasedLoad extends CompletableFuture<byte @Nullable []> {

	private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(5);

	private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(100);

	private final LoadSteps steps;

	private final LongConsumer loading;

	private final long deadline;

	private long pause;

	private final long maxPause;

	/**
	 * @param deadline when to stop waiting for another instance
	 * @param loading receives the end of the lease, once this instance has acquired it
	 */
	LeasedLoad(LoadSteps steps, long deadline, LongConsumer loading) {
		this.steps = steps;
		this.deadline = deadline;
		this.loading = loading;
		this.maxPause = Math.min(MAX_POLL_INTERVAL.toNanos(),
				Math.max(1_000_000, steps.settings().deadline().toNanos() / 20));
		this.pause = Math.min(FIRST_POLL_INTERVAL.toNanos(), this.maxPause);
	}

	/** Starts the load of a key that was just absent. */
	LeasedLoad start() {
		proceed(claim());
		return this;
	}

	private void proceed(CompletableFuture<Outcome> outcome) {
		outcome.whenComplete((result, failure) -> {
			if (failure != null) {
				completeExceptionally(Futures.unwrap(failure));
			}
			else if (!result.othersLoad()) {
				complete(result.value());
			}
			else if (this.steps.now() - this.deadline < 0 && !isDone()) {
				this.steps.later().run(this.pause, () -> proceed(again()));
				this.pause = Math.min(this.maxPause, this.pause * 2);
			}
			else {
				completeExceptionally(new TooSlow());
			}
		});
	}

	private CompletableFuture<Outcome> again() {
		return this.steps.read().thenCompose((present) -> (present != null) ? ended(present) : claim());
	}

	private CompletableFuture<Outcome> claim() {
		long claimed = this.steps.now();
		return this.steps.claim()
			.thenCompose((mine) -> mine ? loadUntil(claimed + this.steps.settings().deadline().toNanos())
					: this.steps.nothing().thenApply((nothing) -> nothing ? Outcome.NOTHING : Outcome.OTHERS));
	}

	/** Another load may have ended between the last read and the claim. */
	private CompletableFuture<Outcome> loadUntil(long end) {
		this.loading.accept(end);
		return this.steps.read()
			.thenCompose((present) -> (present != null)
					? this.steps.release().thenApply((released) -> new Outcome(present, false)) : load(end))
			.exceptionallyCompose((failure) -> this.steps.release()
				.thenCompose((released) -> CompletableFuture.failedFuture(failure)));
	}

	private CompletableFuture<Outcome> load(long end) {
		long began = this.steps.now();
		if (began - end >= 0) {
			// the responses took so long that another instance may have the lease by now
			return CompletableFuture.completedFuture(Outcome.OTHERS);
		}
		return this.steps.loader().get().thenCompose((value) -> {
			long now = this.steps.now();
			if (now - end >= 0) {
				return ended(value);
			}
			return (value != null)
					? this.steps.write(value, now - began)
						.thenCompose((written) -> this.steps.release())
						.thenApply((released) -> new Outcome(value, false))
					: this.steps.releaseEmpty().thenApply((released) -> Outcome.NOTHING);
		});
	}

	private static CompletableFuture<Outcome> ended(byte @Nullable [] value) {
		return CompletableFuture.completedFuture(new Outcome(value, false));
	}

	/**
	 * Outcome of an attempt.
	 *
	 * @param value the value, or {@code null}
	 */
	private record Outcome(byte @Nullable [] value, boolean othersLoad) {

		/** Another instance loads the value. */
		private static final Outcome OTHERS = new Outcome(null, true);

		/** The loader returned no value. */
		private static final Outcome NOTHING = new Outcome(null, false);

	}

	/** Thrown when no value was loaded in time. */
	@SuppressWarnings("serial")
	static final class TooSlow extends RuntimeException {

	}

}
