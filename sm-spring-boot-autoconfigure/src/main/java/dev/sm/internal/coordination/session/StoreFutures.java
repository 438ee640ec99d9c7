package dev.sm.internal.coordination.session;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;

/**
 * Helper for asynchronous requests to a store and their errors.
 */
public final class StoreFutures {

	private static final int MAX_REASON = 300;

	private StoreFutures() {
	}

	/** Sends a request. If it throws an exception, the returned stage fails with it. */
	public static <T> CompletionStage<T> send(Supplier<CompletionStage<T>> request) {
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
		Throwable cause = Futures.unwrap(error);
		String message = cause.getMessage();
		String reason = (message != null && !message.isBlank()) ? message : cause.getClass().getSimpleName();
		return (reason.length() > MAX_REASON) ? reason.substring(0, MAX_REASON) + "..." : reason;
	}

}
