package dev.sm.internal.cache.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

import dev.sm.storage.NodeCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings the nodes whose circuit breaker is open, in the background, so that no operation
 * of the application has to find out whether they have recovered.
 */
public final class NodeProbes {

	private static final Logger logger = LoggerFactory.getLogger(NodeProbes.class);

	private final String pool;

	private final Scheduler later;

	/** Returns nanoseconds. */
	private final LongSupplier clock;

	/** The timeout of a probe in nanoseconds. */
	private final long timeoutNanos;

	/** Tells whether the pool is closed, which ends all probing. */
	private final BooleanSupplier closed;

	/** Is called when a probe has closed a node's circuit breaker. */
	private final Consumer<PoolNode> onRecovered;

	public NodeProbes(String pool, Scheduler later, LongSupplier clock, long timeoutNanos, BooleanSupplier closed,
			Consumer<PoolNode> onRecovered) {
		this.pool = pool;
		this.later = later;
		this.clock = clock;
		this.timeoutNanos = timeoutNanos;
		this.closed = closed;
		this.onRecovered = onRecovered;
	}

	/** Starts to probe a node whose circuit breaker has opened. */
	public void startProbing(PoolNode node) {
		if (node.bulkhead().tryStartProbing()) {
			schedule(node);
		}
	}

	private void schedule(PoolNode node) {
		long waitNanos = node.bulkhead().wakeUpAtNanos() - this.clock.getAsLong();
		this.later.run(Math.max(1, waitNanos), () -> tick(node));
	}

	private void tick(PoolNode node) {
		if (this.closed.getAsBoolean() || !node.bulkhead().continueProbing()) {
			return;
		}
		long sentAtNanos = this.clock.getAsLong();
		if (!node.bulkhead().tick(sentAtNanos)) {
			schedule(node);
			return;
		}
		// The timeout fails a copy of the future, and leaves the node's own untouched.
		CompletableFuture<Boolean> probe = node.send(new NodeCommand.Ping(), null).thenApply(Function.identity());
		this.later.unlessDone(probe, this.timeoutNanos, () -> probe.completeExceptionally(new TimeoutException()));
		probe.whenComplete((response, failure) -> {
			if (failure != null) {
				node.bulkhead().onProbeError(NodeExceptionTranslator.reason(failure));
			}
			recordProbe(node, NodeExceptionTranslator.responded(failure), sentAtNanos);
			tick(node);
		});
	}

	/** Records the result of a probe, or of an operation that counts as one. */
	public void recordProbe(PoolNode node, boolean responded, long sentAtNanos) {
		long nowNanos = this.clock.getAsLong();
		node.setUp(responded);
		if (node.bulkhead().recordProbe(responded, nowNanos - sentAtNanos, nowNanos)) {
			logger.info("Node '{}' of pool '{}' has recovered. Closed its circuit breaker", node.id(), this.pool);
			this.onRecovered.accept(node);
		}
	}

}
