package dev.sm.shard.planner;

/**
 * Placement of shards whose only eligible owner is draining: they stay there, because a
 * draining owner is better than none.
 */
final class UnmovableShards {

	private final Model model;

	UnmovableShards(Model model) {
		this.model = model;
	}

	void place() {
		for (int shard = 0; shard < this.model.target.length; shard++) {
			int owner = this.model.owner[shard];
			if (this.model.target[shard] < 0 && owner >= 0 && this.model.participants[owner].draining()
					&& this.model.suits(shard, owner)) {
				this.model.place(shard, owner);
			}
		}
	}

}
