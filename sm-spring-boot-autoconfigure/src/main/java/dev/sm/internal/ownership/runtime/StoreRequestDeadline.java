package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.StoreFutures;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Common deadline for the store requests of one operation. Not thread-safe.
 */
final class StoreRequestDeadline {

	private final LongSupplier clock;

	private final Duration timeout;

	private final long deadline;

	private final String userRequest;

	StoreRequestDeadline(LongSupplier clock, Duration timeout, String userRequest) {
		this.clock = clock;
		this.timeout = timeout;
		this.deadline = clock.getAsLong() + timeout.toNanos();
		this.userRequest = userRequest;
	}

	<T extends @Nullable Object> T await(Supplier<CompletionStage<T>> request) {
		try {
			return StoreFutures.send(request)
				.toCompletableFuture()
				.get(Math.max(this.deadline - this.clock.getAsLong(), 0), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			throw unavailable(StoreFutures.reason(ex), Futures.unwrap(ex));
		}
		catch (TimeoutException ex) {
			throw unavailable("the coordination store did not respond within " + this.timeout.toMillis() + " ms", ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw unavailable("interrupted while waiting for the coordination store", ex);
		}
	}

	ShardManagerException changedMeanwhile() {
		return new ShardManagerException(Kind.CONFLICT,
				"could not " + this.userRequest + ": the data kept changing. Try again");
	}

	private ShardManagerException unavailable(String reason, Throwable cause) {
		return new ShardManagerException(Kind.UNAVAILABLE,
				"could not " + this.userRequest + ". It may have happened anyway: " + reason, cause);
	}

}
