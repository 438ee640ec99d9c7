package dev.sm.internal.cache.pool;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.cache.command.KeyGroup;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.NodeResponse;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request for several keys by node, sends the parts in parallel through
 * {@link CommandDispatcher}, and merges the responses. All parts share one timeout, and a
 * part that fails does not stop the others. Thread-safe.
 */
public final class MultiKeyDispatcher {

	private final CommandDispatcher dispatcher;

	MultiKeyDispatcher(CommandDispatcher dispatcher) {
		this.dispatcher = dispatcher;
	}

	/** Sends a request and waits for the responses of all nodes. */
	public <R, T> T await(MultiRequest<R, T> request) {

		NodeExceptionTranslator.checkMayWait(request.operation()::label);
		long startedAtNanos = this.dispatcher.nowNanos();
		List<InFlightRequest<R>> sent = new ArrayList<>();
		List<MultiRequest.Part<R>> parts = send(request, sent);

		List<NodeResponse<R>> responses = new ArrayList<>(sent.size());
		for (int i = 0; i < sent.size(); i++) {
			responses.add(await(request, parts.get(i).group(), sent.get(i).future(), startedAtNanos));
			sent.get(i).endWhenDone();
		}
		return request.merge().apply(responses);
	}

	private <R> NodeResponse<R> await(MultiRequest<R, ?> request, KeyGroup group, CompletableFuture<R> sent,
			long startedAtNanos) {
		try {
			long remainingNanos = startedAtNanos + this.dispatcher.timeoutNanos() - this.dispatcher.nowNanos();
			return onResponse(request, group, sent.get(Math.max(0, remainingNanos), TimeUnit.NANOSECONDS), null,
					startedAtNanos);
		}
		catch (ExecutionException ex) {
			return onResponse(request, group, null, ex, startedAtNanos);
		}
		catch (TimeoutException ex) {
			return onTimeout(request, group, startedAtNanos);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return new NodeResponse<>(group, null,
					this.dispatcher.failures().interrupted(request.describe(group), group.node().id()));
		}
	}

	/** Sends a request without waiting for the responses. */
	public <R, T> CompletableFuture<T> async(MultiRequest<R, T> request) {
		long startedAtNanos = this.dispatcher.nowNanos();
		List<InFlightRequest<R>> sent = new ArrayList<>();
		List<MultiRequest.Part<R>> parts = send(request, sent);
		PendingMultiRequest<R, T> pending = new PendingMultiRequest<>(this, request, parts, startedAtNanos);
		for (int i = 0; i < sent.size(); i++) {
			int index = i;
			InFlightRequest<R> part = sent.get(i);
			part.future().whenComplete((response, failure) -> {
				part.end();
				pending.onResponse(index, response, failure);
			});
		}
		this.dispatcher.scheduleTimeout(pending);
		return pending;
	}

	<R> NodeResponse<R> onResponse(MultiRequest<R, ?> request, KeyGroup group, @Nullable R response,
			@Nullable Throwable failure, long startedAtNanos) {
		PoolNode node = group.node();
		this.dispatcher.record(node, request.operation(), failure, startedAtNanos);
		return new NodeResponse<>(group, response, (failure != null)
				? this.dispatcher.failures().translate(request.describe(group), node.id(), failure) : null);
	}

	<R> NodeResponse<R> onTimeout(MultiRequest<R, ?> request, KeyGroup group, long startedAtNanos) {
		this.dispatcher.record(group.node(), request.operation(), new TimeoutException(), startedAtNanos);
		return new NodeResponse<>(group, null,
				this.dispatcher.failures().timedOut(request.describe(group), group.node().id()));
	}

	long deadlineNanos(long startedAtNanos) {
		return this.dispatcher.deadlineNanos(startedAtNanos);
	}

	private <R> List<MultiRequest.Part<R>> send(MultiRequest<R, ?> request, List<InFlightRequest<R>> sent) {
		TopologyHistory topologies = this.dispatcher.topologies();
		Topology topology = topologies.acquire();
		try {
			List<MultiRequest.Part<R>> parts = request.parts(topology, topologies.scripted(),
					this.dispatcher.replicas() != null);
			for (MultiRequest.Part<R> part : parts) {
				// Each part is counted separately. The count from acquire() keeps the
				// topology from draining between two parts.
				topology.inFlight().begin();
				sent.add(this.dispatcher.send(part.group().node(), part.group().placed(), request.operation(),
						part.command(), request.fence(), topology.inFlight()));
			}
			return parts;
		}
		finally {
			topology.inFlight().end();
		}
	}

}
