package dev.sm.internal.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * Helper for futures that fail with the original exception, not a wrapped one.
 */
public final class Futures {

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

}
