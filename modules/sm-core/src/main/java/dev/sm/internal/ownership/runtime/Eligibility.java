package dev.sm.internal.ownership.runtime;

import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.ownership.planner.Participant;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a participant may own a shard. {@link UserRequestWriter} uses it to
 * reject an impossible move immediately, and to tell the operator why.
 */
final class Eligibility {

	private Eligibility() {
	}

	/**
	 * Returns the reason why a participant may not own a shard.
	 * @return the reason, or {@code null} if it may
	 */
	static @Nullable String reasonAgainst(ShardSpec shard, Participant participant) {
		if (shard.pin() != null && !shard.pin().equals(participant.id())) {
			return "it is pinned to participant '" + shard.pin() + "'";
		}
		Set<String> missing = new TreeSet<>(shard.tags());
		missing.removeAll(participant.tags());
		if (!missing.isEmpty()) {
			return "the participant must have the tags " + missing;
		}
		if (participant.draining()) {
			return "the participant is draining";
		}
		if (participant.weight() == 0 || Integer.valueOf(0).equals(participant.maxShards())) {
			return "the participant cannot own shards";
		}
		return null;
	}

}
