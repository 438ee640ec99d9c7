package dev.sm.internal.cache.pool;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import dev.sm.internal.cache.command.KeyGroup;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.NodeAnswer;
import dev.sm.internal.concurrent.TimeoutQueue;
import org.jspecify.annotations.Nullable;

/**
 * Future result of an asynchronous request for several keys. Each node's part ends once,
 * with its response or at the deadline; the last one completes the future.
 *
 * @param <R> the type of a node's response
 */
final class PendingMultiRequest<R, T> extends CompletableFuture<T> implements TimeoutQueue.Expiring {

	private final MultiRunner runner;

	private final MultiRequest<R, T> request;

	private final List<MultiRequest.Part<R>> parts;

	private final long started;

	private final AtomicReferenceArray<@Nullable NodeAnswer<R>> answers;

	private final AtomicInteger open;

	PendingMultiRequest(MultiRunner runner, MultiRequest<R, T> request, List<MultiRequest.Part<R>> parts,
			long started) {
		this.parts = parts;
		this.runner = runner;
		this.request = request;
		this.started = started;
		this.answers = new AtomicReferenceArray<>(parts.size());
		this.open = new AtomicInteger(parts.size());
		if (parts.isEmpty()) {
			merge();
		}
	}

	void answered(int index, @Nullable R answer, @Nullable Throwable failure) {
		if (this.answers.get(index) == null) {
			KeyGroup group = this.parts.get(index).group();
			settle(index, this.runner.answered(this.request, group, answer, failure, this.started));
		}
	}

	@Override
	public long deadline() {
		return this.runner.deadline(this.started);
	}

	@Override
	public void expire() {
		for (int i = 0; i < this.answers.length(); i++) {
			if (this.answers.get(i) == null) {
				settle(i, this.runner.timedOut(this.request, this.parts.get(i).group(), this.started));
			}
		}
	}

	private void settle(int index, NodeAnswer<R> answer) {
		if (this.answers.compareAndSet(index, null, answer) && this.open.decrementAndGet() == 0) {
			merge();
		}
	}

	private void merge() {
		List<NodeAnswer<R>> all = new ArrayList<>(this.answers.length());
		for (int i = 0; i < this.answers.length(); i++) {
			NodeAnswer<R> answer = this.answers.get(i);
			if (answer != null) {
				all.add(answer);
			}
		}
		try {
			complete(this.request.merge().apply(all));
		}
		catch (RuntimeException ex) {
			completeExceptionally(ex);
		}
	}

}
