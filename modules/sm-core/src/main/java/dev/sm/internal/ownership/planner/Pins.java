package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.shard.ShardSpec;

/**
 * The first phase of a plan, which places the shards that are bound to a participant.
 * Pinned shards come first, then those with a preferred participant. If the participant
 * cannot take its shard, a pinned shard goes to no other, while a preferred one is later
 * placed like any shard.
 */
final class Pins {

	private final Model model;

	Pins(Model model) {
		this.model = model;
	}

	void place() {
		placeAll(IntStream.of(this.model.layout.pinned).boxed().toList());
		List<Integer> preferred = new ArrayList<>();
		if (!this.model.request.preferred().isEmpty()) {
			for (int s = 0; s < this.model.shards.length; s++) {
				ShardSpec spec = this.model.shards[s];
				if (spec.pin() == null && this.model.request.preferred().containsKey(spec.id())) {
					preferred.add(s);
				}
			}
		}
		placeAll(preferred);
	}

	/**
	 * Places first the shards that are already on the wanted participant. Otherwise a new
	 * shard could use up that participant's limit, and push one of them out.
	 */
	private void placeAll(List<Integer> shards) {
		for (int shard : shards) {
			if (wanted(shard) == this.model.owner[shard]) {
				place(shard);
			}
		}
		for (int shard : shards) {
			if (wanted(shard) != this.model.owner[shard]) {
				place(shard);
			}
		}
	}

	private void place(int shard) {
		int participant = wanted(shard);
		if (participant < 0 || !this.model.suits(shard, participant) || this.model.participants[participant].draining()
				|| this.model.room(participant) == 0) {
			return;
		}
		this.model.place(shard, participant);
		String id = this.model.participants[participant].id();
		this.model.moveReasons.put(shard, (this.model.shards[shard].pin() != null) ? "pinned to '" + id + "'"
				: "moved to '" + id + "' by request");
	}

	private int wanted(int shard) {
		ShardSpec spec = this.model.shards[shard];
		return this.model
			.participant((spec.pin() != null) ? spec.pin() : this.model.request.preferred().get(spec.id()));
	}

}
