package dev.sm.internal.cache.template;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.pool.MultiRunner;

/**
 * Operation on several keys that has not been sent yet.
 */
interface MultiCall<T> {

	/**
	 * Sends the operation.
	 * @return a supplier that waits for the result
	 */
	Supplier<T> start();

	/** Sends the operation without waiting. */
	CompletableFuture<T> async();

	/** Sends the operation and waits for the result. */
	default T await() {
		return start().get();
	}

	/** Returns an operation that one pool executes. */
	static <R, T> MultiCall<T> of(MultiRunner runner, MultiRequest<R, T> request) {
		return new MultiCall<>() {

			@Override
			public Supplier<T> start() {
				return runner.start(request);
			}

			@Override
			public CompletableFuture<T> async() {
				return runner.async(request);
			}

		};
	}

}
