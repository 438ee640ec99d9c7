package dev.sm.internal.ownership.planner;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;

/**
 * Planned owner of each shard, with reasons. Immutable.
 *
 * @param targets the participant that should own each shard, by shard id; a shard that
 * cannot be placed is absent
 * @param moves the required moves, most urgent first: shards without an owner, then
 * shards on draining participants, then those that move for balance
 * @param unplaced why a shard has no target, by shard id
 * @param hot the shards that are each larger than any participant's even share, with
 * advice for the operator, by shard id
 * @param notes why a shard stays on a participant that should not keep it, by shard id
 */
public record Plan(Targets targets, List<Move> moves, Map<String, String> unplaced, Map<String, String> hot,
		Map<String, String> notes) {

	public Plan {
		moves = List.copyOf(moves);
		unplaced = Collections.unmodifiableMap(new TreeMap<>(unplaced));
		hot = Collections.unmodifiableMap(new TreeMap<>(hot));
		notes = Collections.unmodifiableMap(new TreeMap<>(notes));
	}

	/**
	 * Move of one shard.
	 *
	 * @param from the participant that has it and is still running, or {@code null}
	 * @param to the participant that should have it, or {@code null} if it is only
	 * removed
	 */
	public record Move(String shardId, @Nullable String from, @Nullable String to, String reason) {

	}

}
