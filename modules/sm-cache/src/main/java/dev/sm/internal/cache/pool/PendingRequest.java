package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

import dev.sm.internal.cache.command.Request;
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

	private final Request<R, T> request;

	private final InFlightRequest<R> sent;

	private final long started;

	PendingRequest(CommandDispatcher dispatcher, Request<R, T> request, InFlightRequest<R> sent, long started) {
		this.sent = sent;
		this.dispatcher = dispatcher;
		this.request = request;
		this.started = started;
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
		this.dispatcher.record(node, this.request.operation(), failure, this.started);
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
	public long deadline() {
		return this.dispatcher.deadline(this.started);
	}

	@Override
	public void expire() {
		PoolNode node = this.sent.node();
		this.dispatcher.record(node, this.request.operation(), new TimeoutException(), this.started);
		completeExceptionally(this.dispatcher.failures().timedOut(this.request.describe(), node.id()));
	}

}
