package dev.sm.internal.services.pushgateway;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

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

	/** The number of failed probes after which a retired gateway is forgotten. */
	private static final int FAILURES_UNTIL_FORGOTTEN = 60;

	private final Map<String, Integer> failures = new HashMap<>();

	private Map<String, String> processes = Map.of();

	/**
	 * Processes the results of one round of probes.
	 * @param processes the probed gateways that are healthy, each with a text that
	 * identifies its process
	 */
	void recordProbes(Set<String> probed, Map<String, String> processes) {
		this.processes = processes;
		this.failures.keySet().retainAll(probed);
		probed.forEach((node) -> {
			if (processes.containsKey(node)) {
				this.failures.put(node, 0);
			}
			else {
				this.failures.merge(node, 1, Integer::sum);
			}
		});
	}

	private boolean isAlive(String node) {
		return this.failures.getOrDefault(node, FAILURES_UNTIL_DOWN) < FAILURES_UNTIL_DOWN;
	}

	/** Whether a gateway responded to the last probe. */
	private boolean responds(String node) {
		return this.failures.getOrDefault(node, 1) == 0;
	}

	/**
	 * Returns the ring that should follow the current one.
	 * @param candidates the gateways that may receive pushes, with their weights
	 * @param expected whether a gateway is still configured or discovered
	 * @param cleaned the inventory of a cleanup that has finished on the current ring, or
	 * {@link Inventory#NONE}
	 * @param overdue whether that cleanup takes too long. If no member is alive,
	 * candidates then join with their outdated copies, or no push would be accepted
	 */
	GatewayRing next(GatewayRing ring, Map<String, Integer> candidates, Predicate<String> expected, Inventory cleaned,
			boolean overdue) {
		// A gateway is used under one address, or its groups would count as duplicates.
		Map<String, Integer> members = new TreeMap<>(ring.members());
		Set<String> inactive = new TreeSet<>(ring.inactive());
		Set<String> away = new TreeSet<>(ring.away());
		Map<String, Integer> distinct = new TreeMap<>(candidates);
		Map<String, String> addresses = new HashMap<>();
		Comparator<String> preferred = Comparator.comparing((String node) -> !candidates.containsKey(node))
			.thenComparing((node) -> !ring.members().containsKey(node))
			.thenComparing(Comparator.naturalOrder());
		this.processes.keySet().stream().sorted(preferred).forEach((node) -> {
			String used = addresses.putIfAbsent(this.processes.get(node), node);
			if (used != null) {
				if (members.containsKey(node)) {
					members.putIfAbsent(used, members.get(node));
				}
				List.of(members.keySet(), inactive, away, distinct.keySet()).forEach((nodes) -> nodes.remove(node));
			}
		});
		return nextOfDistinct(GatewayRing.of(members, inactive, away), distinct, expected, cleaned, overdue);
	}

	private GatewayRing nextOfDistinct(GatewayRing ring, Map<String, Integer> candidates, Predicate<String> expected,
			Inventory cleaned, boolean overdue) {
		boolean urgent = overdue && ring.members().keySet().stream().noneMatch(this::isAlive);
		Map<String, Integer> members = new TreeMap<>();
		candidates.forEach((node, weight) -> {
			boolean stays = ring.members().containsKey(node) && isAlive(node);
			if (stays || (responds(node) && (urgent || cleaned.listed().contains(node)))) {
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
			// No gateway could take over. Keep the members, so that the groups are still
			// in the right place when their gateways come back.
			members.putAll(ring.members());
		}
		Set<String> others = ring.all();
		others.addAll(candidates.keySet());
		others.removeAll(members.keySet());
		others.removeIf((node) -> !expected.test(node) && isFinished(node, ring, cleaned));
		Set<String> away = new TreeSet<>(others);
		// A newcomer may be another address of a gateway that has just missed a probe.
		boolean identified = ring.reachable().stream().noneMatch((node) -> isAlive(node) && !responds(node));
		away.removeIf((node) -> ring.reachable().contains(node) ? isAlive(node) : (responds(node) && identified));
		others.removeAll(away);
		return GatewayRing.of(members, others, away);
	}

	/** Whether a retired gateway has no group left, or has been silent for long. */
	private boolean isFinished(String node, GatewayRing ring, Inventory cleaned) {
		return (ring.inactive().contains(node) && cleaned.empty().contains(node))
				|| this.failures.getOrDefault(node, 0) > FAILURES_UNTIL_FORGOTTEN;
	}

}
