package dev.sm.internal.operations.observation;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.TimeoutQueue;
import dev.sm.internal.concurrent.TimeoutScheduler;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeStorage;
import io.micrometer.common.KeyValue;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Observations of commands, from sending a command until its response or timeout.
 */
final class CommandObservations {

	static final String NAME = "sm.cache.command";

	private static final KeyValue SUCCESS = KeyValue.of("outcome", "success");

	private final ObservationRegistry registry;

	private final TimeoutScheduler timeouts;

	private final KeyValue pool;

	private final KeyValue node;

	private final long timeoutNanos;

	CommandObservations(ObservationRegistry registry, TimeoutScheduler timeouts, String pool, String node,
			Duration timeout) {
		this.registry = registry;
		this.timeouts = timeouts;
		this.pool = KeyValue.of("pool", pool);
		this.node = KeyValue.of("node", node);
		this.timeoutNanos = timeout.toNanos();
	}

	<R> CompletionStage<R> observe(NodeCommand<R> command, NodeStorage storage) {
		String operation = this.registry.isNoop() ? null : CommandNames.of(command);
		Observation observation = (operation != null) ? Observation.createNotStarted(NAME, this.registry)
				: Observation.NOOP;
		if (operation == null || observation.isNoop()) {
			return storage.execute(command);
		}
		observation.contextualName(operation + " " + this.node.getValue())
			.lowCardinalityKeyValue(this.pool)
			.lowCardinalityKeyValue(this.node)
			.lowCardinalityKeyValue("operation", operation)
			// all meters of one name must have the same tags
			.lowCardinalityKeyValue(SUCCESS)
			.start();
		Running running = new Running(observation, this.timeouts.nowNanos() + this.timeoutNanos);
		CompletionStage<R> response;
		try {
			// so that observations of the node's client become its children
			response = observation.scoped(() -> storage.execute(command));
		}
		catch (RuntimeException | Error ex) {
			running.accept(null, ex);
			throw ex;
		}
		response.whenComplete(running);
		if (!running.isDone()) {
			// Not orTimeout(): it takes a lock, and can wake its thread for every
			// command.
			this.timeouts.add(running);
		}
		return response;
	}

	private static String outcome(Throwable failure) {
		if (failure instanceof FencedOffException) {
			return "stale_epoch";
		}
		return (failure instanceof NodeCommandException) ? "error" : "unavailable";
	}

	/** Observation that ends once, with the response or at the deadline. */
	private static final class Running
			implements BiConsumer<@Nullable Object, @Nullable Throwable>, TimeoutQueue.Expiring {

		private final AtomicBoolean done = new AtomicBoolean();

		private final Observation observation;

		private final long deadlineNanos;

		private Running(Observation observation, long deadlineNanos) {
			this.observation = observation;
			this.deadlineNanos = deadlineNanos;
		}

		@Override
		public void accept(@Nullable Object response, @Nullable Throwable failure) {
			if (this.done.getAndSet(true)) {
				return;
			}
			if (failure != null) {
				Throwable cause = Futures.unwrap(failure);
				this.observation.lowCardinalityKeyValue("outcome", outcome(cause)).error(cause);
			}
			this.observation.stop();
		}

		@Override
		public boolean isDone() {
			return this.done.get();
		}

		@Override
		public long deadlineNanos() {
			return this.deadlineNanos;
		}

		@Override
		public void expire() {
			accept(null, new TimeoutException("no response in time"));
		}

	}

}
