package dev.sm.internal.cache.pool;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import dev.sm.internal.cache.command.KeyGroup;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.NodeResponse;
import dev.sm.internal.concurrent.TimeoutQueue;
import org.jspecify.annotations.Nullable;

/**
 * Future result of an asynchronous request for several keys. Each node's part ends once,
 * with its response or at the deadline; the last one completes the future.
 *
 * @param <R> the type of a node's response
 */
final class PendingMultiRequest<R, T> extends CompletableFuture<T> implements TimeoutQueue.Expiring {

	private final MultiKeyDispatcher dispatcher;

	private final MultiRequest<R, T> request;

	private final List<MultiRequest.Part<R>> parts;

	private final long startedAtNanos;

	private final AtomicReferenceArray<@Nullable NodeResponse<R>> responses;

	private final AtomicInteger pendingParts;

	PendingMultiRequest(MultiKeyDispatcher dispatcher, MultiRequest<R, T> request, List<MultiRequest.Part<R>> parts,
			long startedAtNanos) {
		this.parts = parts;
		this.dispatcher = dispatcher;
		this.request = request;
		this.startedAtNanos = startedAtNanos;
		this.responses = new AtomicReferenceArray<>(parts.size());
		this.pendingParts = new AtomicInteger(parts.size());
		if (parts.isEmpty()) {
			merge();
		}
	}

	void onResponse(int index, @Nullable R response, @Nullable Throwable failure) {
		if (this.responses.get(index) == null) {
			KeyGroup group = this.parts.get(index).group();
			completePart(index,
					this.dispatcher.onResponse(this.request, group, response, failure, this.startedAtNanos));
		}
	}

	@Override
	public long deadlineNanos() {
		return this.dispatcher.deadlineNanos(this.startedAtNanos);
	}

	@Override
	public void expire() {
		for (int i = 0; i < this.responses.length(); i++) {
			if (this.responses.get(i) == null) {
				completePart(i,
						this.dispatcher.onTimeout(this.request, this.parts.get(i).group(), this.startedAtNanos));
			}
		}
	}

	private void completePart(int index, NodeResponse<R> response) {
		if (this.responses.compareAndSet(index, null, response) && this.pendingParts.decrementAndGet() == 0) {
			merge();
		}
	}

	private void merge() {
		List<NodeResponse<R>> all = new ArrayList<>(this.responses.length());
		for (int i = 0; i < this.responses.length(); i++) {
			all.add(Objects.requireNonNull(this.responses.get(i)));
		}
		try {
			complete(this.request.merge().apply(all));
		}
		catch (RuntimeException ex) {
			completeExceptionally(ex);
		}
	}

}
