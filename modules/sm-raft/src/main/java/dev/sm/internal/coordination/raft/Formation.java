package dev.sm.internal.coordination.raft;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

import org.jspecify.annotations.Nullable;

/**
 * Decision of a member with an empty data directory to found the group or to join it,
 * based on the responses of the other members.
 * <p>
 * The member may be new, or it may have lost its disk. Then it must not vote, because it
 * may have forgotten an earlier vote. So it founds the group only if a majority of the
 * configured members, itself included, has an empty log. If a group has ever decided
 * anything, and fewer than a majority have lost their disks, no such majority exists. In
 * all other cases it joins as a new member: it is first removed from the group, if it is
 * a member, and then added, so that it votes only once it has caught up.
 */
final class Formation {

	private Formation() {
	}

	/**
	 * Decides.
	 * @param statuses the responses of the members, by id
	 */
	static Decision decide(MemberAddress self, List<MemberAddress> configured, Map<String, MemberStatus> statuses) {
		UUID founded = groupOf(configured);
		Set<UUID> running = new HashSet<>();
		Set<UUID> beginning = new HashSet<>();
		statuses.values().forEach((status) -> {
			if (status.group() != null) {
				Set<UUID> groups = status.hasLog() ? running : beginning;
				groups.add(status.group());
			}
		});
		if (running.size() > 1) {
			return Decision.waitFor("the configured members belong to different groups: " + running);
		}
		if (running.size() == 1) {
			return new Decision(Action.JOIN, running.iterator().next(), "");
		}
		if (configured.stream().noneMatch((member) -> member.id().equals(self.id()))) {
			return Decision.waitFor("no member of the group has responded yet");
		}
		beginning.remove(founded);
		if (!beginning.isEmpty()) {
			return Decision.waitFor("members are configured with other 'peers' than this one");
		}
		long empty = 1 + configured.stream()
			.filter((member) -> !member.id().equals(self.id()) && statuses.containsKey(member.id()))
			.count();
		int majority = configured.size() / 2 + 1;
		return (empty >= majority) ? new Decision(Action.FOUND, founded, "")
				: Decision.waitFor("only " + empty + " of the " + configured.size() + " configured members are there");
	}

	/** Returns the id of the group that these members found. */
	static UUID groupOf(List<MemberAddress> members) {
		String names = String.join(",", members.stream().map(MemberAddress::toString).sorted().toList());
		return UUID.nameUUIDFromBytes(("sm raft group of " + names).getBytes(StandardCharsets.UTF_8));
	}

	/** Next step of the member. */
	enum Action {

		/** Try again later. */
		WAIT,

		/** Found a new group with the configured members. */
		FOUND,

		/** Join an existing group. */
		JOIN

	}

	/**
	 * Response of another member.
	 *
	 * @param group its group, or {@code null} if it has none
	 * @param hasLog whether the group has ever had a leader, as far as it knows
	 */
	record MemberStatus(@Nullable UUID group, boolean hasLog) {

	}

	/**
	 * Decision of the member.
	 *
	 * @param group the group to found or to join
	 */
	record Decision(Action action, @Nullable UUID group, String reason) {

		static Decision waitFor(String reason) {
			return new Decision(Action.WAIT, null, reason);
		}

		UUID requiredGroup() {
			return Objects.requireNonNull(this.group);
		}

	}

}
