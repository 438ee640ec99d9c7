package dev.sm.internal.services.pushgateway;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Where the groups were when the gateways listed them. If a group has several copies, the
 * one with the latest push counts as a whole. Copies are never merged, because an older
 * one may have metrics that a PUT has removed since.
 *
 * @param listed the gateways that have responded
 * @param empty those of them that have no group
 * @param misplaced the latest copies that are not on the gateway of their group
 * @param outdated the older copies that can be deleted. A copy on the gateway of its
 * group is not among them, because a push to it may be in flight
 * @param superseded the older copies that are on the gateway of their group
 * @param duplicates the number of groups on several gateways
 * @param latest the latest copy of each group
 * @param notes the {@linkplain RingNote notes} of the proxy, which count as no group
 */
record Inventory(Set<String> listed, Set<String> empty, List<GroupCopy> misplaced, List<GroupCopy> outdated,
		List<GroupCopy> superseded, int duplicates, Map<GroupKey, GroupCopy> latest, List<GroupCopy> notes) {

	static final Inventory NONE = of(Map.of(), (copy) -> true);

	/**
	 * Compares the lists of the gateways.
	 * @param inPlace whether a copy is on the gateway that receives its group's pushes
	 */
	static Inventory of(Map<String, List<GroupCopy>> lists, Predicate<GroupCopy> inPlace) {
		Set<String> empty = new HashSet<>(lists.keySet());
		Map<GroupKey, GroupCopy> latest = new HashMap<>();
		List<GroupCopy> older = new ArrayList<>();
		List<GroupCopy> notes = new ArrayList<>();
		lists.values().stream().flatMap(List::stream).forEach((copy) -> {
			if (RingNote.isNote(copy.key())) {
				notes.add(copy);
				return;
			}
			empty.remove(copy.node());
			latest.merge(copy.key(), copy, (one, other) -> {
				boolean later = other.pushedAtEpochSeconds() > one.pushedAtEpochSeconds();
				older.add(later ? one : other);
				return later ? other : one;
			});
		});
		return new Inventory(Set.copyOf(lists.keySet()), empty,
				latest.values().stream().filter(inPlace.negate()).toList(),
				older.stream().filter(inPlace.negate()).toList(), older.stream().filter(inPlace).toList(),
				(int) older.stream().map(GroupCopy::key).distinct().count(), latest, notes);
	}

}
