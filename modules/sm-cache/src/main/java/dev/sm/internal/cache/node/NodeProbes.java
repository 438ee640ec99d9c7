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
	private final long timeout;

	/** Tells whether the pool is closed, which ends all probing. */
	private final BooleanSupplier closed;

	/** Is called when a probe has closed a node's circuit breaker. */
	private final Consumer<PoolNode> onRecovered;

	public NodeProbes(String pool, Scheduler later, LongSupplier clock, long timeout, BooleanSupplier closed,
			Consumer<PoolNode> onRecovered) {
		this.pool = pool;
		this.later = later;
		this.clock = clock;
		this.timeout = timeout;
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
		long wait = node.bulkhead().wakeUpAt() - this.clock.getAsLong();
		this.later.run(Math.max(1, wait), () -> tick(node));
	}

	private void tick(PoolNode node) {
		if (this.closed.getAsBoolean() || !node.bulkhead().continueProbing()) {
			return;
		}
		long sentAt = this.clock.getAsLong();
		if (!node.bulkhead().tick(sentAt)) {
			schedule(node);
			return;
		}
		// The timeout fails a copy of the future, and leaves the node's own untouched.
		CompletableFuture<Boolean> probe = node.send(new NodeCommand.Ping(), null).thenApply(Function.identity());
		this.later.unlessDone(probe, this.timeout, () -> probe.completeExceptionally(new TimeoutException()));
		probe.whenComplete((response, failure) -> {
			if (failure != null) {
				node.bulkhead().onProbeError(Failures.reason(failure));
			}
			probed(node, Failures.responded(failure), sentAt);
			tick(node);
		});
	}

	/** Records the result of a probe, or of an operation that counts as one. */
	public void probed(PoolNode node, boolean responded, long sentAt) {
		long now = this.clock.getAsLong();
		node.up(responded);
		if (node.bulkhead().probed(responded, now - sentAt, now)) {
			logger.info("Node '{}' of pool '{}' has recovered. Closed its circuit breaker", node.id(), this.pool);
			this.onRecovered.accept(node);
		}
	}

}
