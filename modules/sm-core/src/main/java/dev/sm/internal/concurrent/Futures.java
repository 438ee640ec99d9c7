package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Helpers for futures and the exceptions that they fail with.
 */
public final class Futures {

	private static final int MAX_REASON_LENGTH = 300;

	private Futures() {
	}

	/**
	 * Returns the exception that made a future fail, without the exceptions that futures
	 * wrap around it.
	 * @param failure the exception that a future reports
	 */
	public static Throwable unwrap(Throwable failure) {
		Throwable cause = failure;
		while ((cause instanceof CompletionException || cause instanceof ExecutionException)
				&& cause.getCause() != null) {
			cause = cause.getCause();
		}
		return cause;
	}

	/**
	 * Maps the result of a stage.
	 * @param function converts the result; its exception fails the new future
	 * @return completes with the converted result, and fails with the original exception
	 */
	public static <T extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> map(
			CompletionStage<T> stage, Function<T, R> function) {
		CompletableFuture<R> result = new CompletableFuture<>();
		stage.whenComplete((value, failure) -> {
			if (failure != null) {
				result.completeExceptionally(unwrap(failure));
				return;
			}
			try {
				result.complete(function.apply(value));
			}
			catch (RuntimeException ex) {
				result.completeExceptionally(ex);
			}
		});
		return result;
	}

	/** Sends a request. If it throws an exception, the returned stage fails with it. */
	public static <T extends @Nullable Object> CompletionStage<T> send(Supplier<? extends CompletionStage<T>> request) {
		try {
			return request.get();
		}
		catch (RuntimeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	/**
	 * Describes an exception for messages.
	 * @return its message, or its type if it has none
	 */
	public static String reason(Throwable error) {
		Throwable cause = unwrap(error);
		String message = cause.getMessage();
		String reason = (message != null && !message.isBlank()) ? message : cause.getClass().getSimpleName();
		return (reason.length() > MAX_REASON_LENGTH) ? reason.substring(0, MAX_REASON_LENGTH) + "..." : reason;
	}

	/**
	 * Waits for a future whose result does not matter. An interrupt ends the wait and
	 * stays set.
	 * @return whether the future completed normally in time
	 */
	public static boolean await(Future<?> future, Duration timeout) {
		try {
			future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
			return true;
		}
		catch (ExecutionException | TimeoutException ex) {
			return false;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	/**
	 * Waits for a stage that has a timeout of its own, and throws its original exception.
	 */
	public static <T extends @Nullable Object> T join(CompletionStage<T> stage) {
		try {
			return stage.toCompletableFuture().join();
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof RuntimeException cause) {
				throw cause;
			}
			throw ex;
		}
	}

	/** Returns a future that completes when all of these have. It fails if one fails. */
	public static CompletableFuture<Void> all(Collection<? extends CompletableFuture<?>> futures) {
		return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
	}

	/** Starts a task for each item, and returns a future for {@link #all} of them. */
	public static <T> CompletableFuture<Void> each(Collection<T> items, Function<T, CompletableFuture<?>> task) {
		return all(items.stream().map(task).toList());
	}

}
