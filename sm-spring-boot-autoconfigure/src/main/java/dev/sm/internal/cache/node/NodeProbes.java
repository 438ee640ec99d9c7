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
 * Health checks of nodes whose circuit breaker is open, so that no operation has to test
 * whether they have recovered.
 *
 * @param clock returns nanoseconds
 * @param timeout the timeout of a probe in nanoseconds
 */
public record NodeProbes(String pool, Scheduler later, LongSupplier clock, long timeout, BooleanSupplier closed,
		Consumer<PoolNode> returned) {

	private static final Logger logger = LoggerFactory.getLogger(NodeProbes.class);

	/** Starts to probe a node whose circuit breaker has opened. */
	public void watch(PoolNode node) {
		if (node.bulkhead().watch()) {
			schedule(node);
		}
	}

	private void schedule(PoolNode node) {
		long wait = node.bulkhead().wakeUpAt() - this.clock.getAsLong();
		this.later.run(Math.max(1, wait), () -> tick(node));
	}

	private void tick(PoolNode node) {
		if (this.closed.getAsBoolean() || !node.bulkhead().watched()) {
			return;
		}
		long sent = this.clock.getAsLong();
		if (!node.bulkhead().tick(sent)) {
			schedule(node);
			return;
		}
		CompletableFuture<Boolean> probe = node.send(new NodeCommand.Ping(), null).thenApply(Function.identity());
		this.later.unlessDone(probe, this.timeout, () -> probe.completeExceptionally(new TimeoutException()));
		probe.whenComplete((response, failure) -> {
			if (failure != null) {
				node.bulkhead().onProbeError(Failures.why(failure));
			}
			probed(node, Failures.responded(failure), sent);
			tick(node);
		});
	}

	/** Records the result of a probe, or of an operation that counts as one. */
	public void probed(PoolNode node, boolean responded, long sent) {
		long now = this.clock.getAsLong();
		node.up(responded);
		if (node.bulkhead().probed(responded, now - sent, now)) {
			logger.info("Node '{}' of pool '{}' has recovered. Closed its circuit breaker", node.id(), this.pool);
			this.returned.accept(node);
		}
	}

}
