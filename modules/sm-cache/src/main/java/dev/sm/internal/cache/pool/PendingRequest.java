package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.concurrent.TimeoutQueue;
import org.jspecify.annotations.Nullable;

/**
 * The future result of an asynchronous request. The node's response or the timeout
 * completes it, whichever comes first.
 *
 * @param <R> the type of the node's response
 */
final class PendingRequest<R, T> extends CompletableFuture<T>
		implements BiConsumer<@Nullable R, @Nullable Throwable>, TimeoutQueue.Expiring {

	private final CommandDispatcher dispatcher;

	private final SingleKeyRequest<R, T> request;

	private final InFlightRequest<R> sent;

	private final long startedAtNanos;

	PendingRequest(CommandDispatcher dispatcher, SingleKeyRequest<R, T> request, InFlightRequest<R> sent,
			long startedAtNanos) {
		this.sent = sent;
		this.dispatcher = dispatcher;
		this.request = request;
		this.startedAtNanos = startedAtNanos;
	}

	@Override
	public void accept(@Nullable R response, @Nullable Throwable failure) {
		// The permit is released here and not at the timeout, because the node could
		// still execute the command after that.
		this.sent.end();
		if (isDone()) {
			return;
		}
		PoolNode node = this.sent.node();
		this.dispatcher.record(node, this.request.operation(), failure, this.startedAtNanos);
		if (failure != null) {
			completeExceptionally(this.dispatcher.failures().translate(this.request.describe(), node.id(), failure));
			return;
		}
		try {
			complete(this.request.converter().apply(response));
		}
		catch (RuntimeException ex) {
			completeExceptionally(ex);
		}
	}

	@Override
	public long deadlineNanos() {
		return this.dispatcher.deadlineNanos(this.startedAtNanos);
	}

	@Override
	public void expire() {
		PoolNode node = this.sent.node();
		this.dispatcher.record(node, this.request.operation(), new TimeoutException(), this.startedAtNanos);
		completeExceptionally(this.dispatcher.failures().timedOut(this.request.describe(), node.id()));
	}

}
