package dev.sm.internal.services.pushgateway;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which gateways are active, from the health probes that
 * {@link PushgatewayRingManager} reports. A member leaves after two failed probes in a
 * row, or when it is no longer a candidate. A candidate joins when it responds and has no
 * outdated copies. Does no I/O; not thread-safe.
 */
final class Membership {

	/**
	 * The number of failed probes in a row after which a gateway counts as unavailable.
	 */
	private static final int FAILURES_UNTIL_DOWN = 2;

	/** The number of failed probes after which a former gateway is no longer checked. */
	private static final int FAILURES_UNTIL_FORGOTTEN = 60;

	private final Map<String, Integer> failures = new HashMap<>();

	/**
	 * Processes the results of one round of probes.
	 * @param results whether each gateway has responded successfully
	 */
	void probed(Map<String, Boolean> results) {
		this.failures.keySet().retainAll(results.keySet());
		results.forEach((node, healthy) -> {
			if (healthy) {
				this.failures.put(node, 0);
			}
			else {
				this.failures.merge(node, 1, Integer::sum);
			}
		});
	}

	boolean isAlive(String node) {
		return this.failures.getOrDefault(node, FAILURES_UNTIL_DOWN) < FAILURES_UNTIL_DOWN;
	}

	/** Whether a gateway responded to the last probe. */
	boolean responds(String node) {
		return this.failures.getOrDefault(node, 1) == 0;
	}

	/**
	 * Returns the ring that should follow the current one.
	 * @param candidates the known gateways, with their weights
	 * @param clean the joining gateways whose outdated copies have been removed
	 */
	GatewayRing next(GatewayRing ring, Map<String, Integer> candidates, Set<String> clean) {
		Map<String, Integer> members = new TreeMap<>();
		candidates.forEach((node, weight) -> {
			boolean stays = ring.members().containsKey(node) && isAlive(node);
			if (stays || (responds(node) && clean.contains(node))) {
				members.put(node, weight);
			}
		});
		if (members.isEmpty()) {
			// Discovery may have lost its data. The members that are alive go on, and
			// take over from those that are not.
			members.putAll(ring.members());
			members.keySet().removeIf((node) -> !isAlive(node));
		}
		if (members.isEmpty()) {
			// No gateway could take over. Keep the ring, so that the groups are still in
			// the right place when their gateways come back.
			return ring;
		}
		Set<String> leaving = new TreeSet<>(ring.leaving());
		leaving.addAll(ring.members().keySet());
		leaving.removeAll(members.keySet());
		leaving.removeIf((node) -> this.failures.getOrDefault(node, 0) > FAILURES_UNTIL_FORGOTTEN);
		return GatewayRing.of(members, leaving);
	}

}
