package dev.sm.internal.ownership.planner;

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
		int shards = this.model.target.length;
		for (int shard = 0; shard < shards && this.model.placed < shards; shard++) {
			int owner = this.model.owner[shard];
			if (this.model.target[shard] < 0 && owner >= 0 && this.model.participants[owner].draining()
					&& this.model.suits(shard, owner)) {
				this.model.place(shard, owner);
			}
		}
	}

}
