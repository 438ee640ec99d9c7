package dev.sm.internal.storage.redis;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * The future result of a command, converted from Lettuce's response. Unlike a stage from
 * {@code thenApply}, it fails with the node's exception itself, without a wrapper.
 *
 * @param <T> the type of the response from Redis
 * @param <R> the type of the command's result
 */
final class ResponseFuture<T extends @Nullable Object, R> extends CompletableFuture<R>
		implements BiConsumer<T, @Nullable Throwable> {

	private final Function<T, R> mapper;

	private final String node;

	ResponseFuture(String node, Function<T, R> mapper) {
		this.mapper = mapper;
		this.node = node;
	}

	@Override
	public void accept(T response, @Nullable Throwable error) {
		if (error != null) {
			completeExceptionally(RedisErrors.translate(this.node, error));
			return;
		}
		try {
			complete(this.mapper.apply(response));
		}
		catch (RuntimeException ex) {
			completeExceptionally(RedisErrors.unexpected(this.node, ex));
		}
	}

}
