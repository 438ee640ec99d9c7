package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.continuum.Continuum;
import org.jspecify.annotations.Nullable;

/**
 * A ring as this proxy uses it.
 *
 * @param continuum {@code null} if the ring has no members
 * @param revision the revision of the ring in the store
 * @param sinceNanos when this proxy began to use it, by {@link System#nanoTime()}
 * @param leftAtEpochSeconds when this proxy last had each former member in its ring, in
 * seconds since 1970. For any other gateway that has been away, it is when that began
 * @param replaced completes when this proxy uses the next one
 */
record GatewayTopology(GatewayRing ring, @Nullable Continuum continuum, long revision, long sinceNanos,
		Map<String, Double> leftAtEpochSeconds, CompletableFuture<Boolean> replaced) {

	@Nullable String nodeFor(GroupKey key) {
		return (this.continuum != null) ? this.continuum.nodeFor(key.canonical()) : null;
	}

	/** Returns the preferred gateways of a group, its own one first. */
	List<String> nodesFor(GroupKey key, int count) {
		return (this.continuum != null)
				? this.continuum.nodesFor(key.canonical(), Math.min(count, this.ring.members().size())) : List.of();
	}

	/**
	 * Corrects the time that a gateway has recorded for a push. One that was frozen
	 * executes its waiting pushes when it thaws. They would count as later than those
	 * that have replaced them on another gateway, although they were sent before it left.
	 */
	double sentAtEpochSeconds(String node, double pushedAtEpochSeconds) {
		return Math.min(pushedAtEpochSeconds, this.leftAtEpochSeconds.getOrDefault(node, pushedAtEpochSeconds));
	}

	/**
	 * Returns when the requests that other proxies sent with a former ring have ended.
	 */
	long settledAtNanos(Duration settleTime) {
		return this.sinceNanos + settleTime.toNanos();
	}

	/** Whether a gateway receives the pushes of a group. */
	boolean places(GroupKey key, String node) {
		return node.equals(nodeFor(key));
	}

}
