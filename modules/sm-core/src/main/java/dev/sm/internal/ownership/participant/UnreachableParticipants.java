package dev.sm.internal.ownership.participant;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Decides which participants give up their shards because most others cannot call them.
 * Each registration lists the sessions that its instance cannot reach, and these reports
 * count as votes.
 * <p>
 * Each participant applies the result only to itself. So a crashed or paused instance is
 * not voted out: the end of its session and the recovery grace period deal with it. The
 * result does not depend on who has given up shards already, so all participants arrive
 * at the same one.
 */
final class UnreachableParticipants {

	private UnreachableParticipants() {
	}

	static boolean includes(ServiceState state, String id) {
		Map<String, Registration> serving = new TreeMap<>();
		state.registrations().forEach((each, registration) -> serving.put(each, registration.value()));
		Registration own = serving.get(id);
		if (own == null || !mostCannotReach(own, serving)) {
			return false;
		}
		// The suspect with the most reports comes first, and among equals the one that
		// joined last. The map is copied, because the loop below changes it.
		List<Map.Entry<String, Registration>> suspects = new TreeMap<>(serving).entrySet()
			.stream()
			.filter((each) -> mostCannotReach(each.getValue(), serving))
			.sorted(Map.Entry
				.comparingByValue(Comparator.comparingLong((Registration each) -> countReports(each, serving))
					.thenComparingLong(Registration::seenEpoch)
					.reversed()))
			.toList();
		// Evacuate one suspect at a time, and ignore its reports from then on. Otherwise
		// both sides of a network partition could vote each other out.
		for (Map.Entry<String, Registration> suspect : suspects) {
			if (mostCannotReach(suspect.getValue(), serving) && serving.entrySet()
				.stream()
				.anyMatch((other) -> !other.getKey().equals(suspect.getKey()) && takesShards(other.getValue())
						&& !state.drains().contains(other.getKey()))) {
				serving.remove(suspect.getKey());
			}
		}
		return !serving.containsKey(id);
	}

	private static boolean mostCannotReach(Registration suspect, Map<String, Registration> voters) {
		return 2 * countReports(suspect, voters) > voters.size() - 1;
	}

	private static long countReports(Registration suspect, Map<String, Registration> voters) {
		return voters.values().stream().filter((voter) -> voter.cannotReach().contains(suspect.sessionId())).count();
	}

	private static boolean takesShards(Registration participant) {
		return !participant.draining() && participant.weight() > 0 && !Objects.equals(participant.maxShards(), 0);
	}

}
