package dev.sm.internal.services.pushgateway;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * Plan for a cleanup, after which each group has its latest metrics on one gateway.
 * <p>
 * If there are several copies, the one with the latest push stays. A copy is never
 * removed from the gateway that currently receives the pushes of its group, because a
 * push may be in flight. A single copy stays where it is until its group is pushed again.
 *
 * @param duplicates the number of groups on several gateways
 * @param misplaced the number of groups whose latest copy is not on their current gateway
 */
record CleanUp(List<Removal> removals, int duplicates, int misplaced) {

	CleanUp {
		removals = List.copyOf(removals);
	}

	/**
	 * Creates a plan from all copies.
	 * @param owner returns the gateway that receives the pushes of a group, or
	 * {@code null}
	 */
	static CleanUp of(Map<String, List<GroupCopy>> copies, Function<GroupKey, @Nullable String> owner) {
		Map<GroupKey, Map<String, GroupCopy>> byGroup = new LinkedHashMap<>();
		copies.forEach((node, groups) -> groups
			.forEach((copy) -> byGroup.computeIfAbsent(copy.key(), (key) -> new TreeMap<>()).put(node, copy)));
		List<Removal> removals = new ArrayList<>();
		int duplicates = 0;
		int misplaced = 0;
		for (Map.Entry<GroupKey, Map<String, GroupCopy>> group : byGroup.entrySet()) {
			String home = owner.apply(group.getKey());
			Map.Entry<String, GroupCopy> kept = Collections.max(group.getValue().entrySet(),
					Comparator.comparingDouble((copy) -> copy.getValue().pushedAt()));
			String latest = kept.getKey();
			if (group.getValue().size() > 1) {
				duplicates++;
			}
			if (!latest.equals(home)) {
				misplaced++;
			}
			group.getValue().forEach((node, copy) -> {
				if (!node.equals(latest) && !node.equals(home)) {
					removals.add(removal(node, copy, latest, kept.getValue()));
				}
			});
		}
		return new CleanUp(removals, duplicates, misplaced);
	}

	/**
	 * Plans the removal of an older copy. A POST replaces only the metrics that it names,
	 * so the older copy may have metrics that the latest one lacks. These are carried
	 * over, or they would be lost.
	 */
	private static Removal removal(String node, GroupCopy copy, String latest, GroupCopy kept) {
		Set<String> missing = new TreeSet<>(copy.families().keySet());
		missing.removeAll(kept.families().keySet());
		StringBuilder text = new StringBuilder();
		missing.forEach((name) -> text.append(copy.families().get(name)));
		return new Removal(node, copy.key(), latest, text.toString());
	}

	/**
	 * Copy to remove.
	 *
	 * @param latest the gateway with the latest copy
	 * @param carried metrics in text form that only this copy has, which are first pushed
	 * to that gateway, or {@code ""}
	 */
	record Removal(String node, GroupKey key, String latest, String carried) {

	}

}
