package dev.sm.internal.ownership.planner;

/**
 * Promotion of standbys to owners, for shards whose owner has left. The preferred standby
 * gets the shard unless it has more than its share of all shards; if all have, it is the
 * preferred one again. An existing copy is worth more than the balance, which other
 * shards restore.
 */
final class Promotions {

	private final Model model;

	private int[] owned = new int[0];

	private double even;

	Promotions(Model model) {
		this.model = model;
	}

	void place() {
		for (int shard : this.model.copies.known()) {
			if (this.model.target[shard] < 0 && this.model.promoted.get(shard)) {
				this.model.place(shard, this.model.owner[shard]);
			}
			else if (this.model.target[shard] < 0 && this.model.owner[shard] < 0) {
				promote(shard);
			}
		}
	}

	private void promote(int shard) {
		int chosen = Model.NONE;
		for (int standby : this.model.copies.current(shard)) {
			if (this.model.suits(shard, standby) && !this.model.participants[standby].draining() && hasRoom(standby)) {
				boolean fits = belowShare(standby);
				chosen = (fits || chosen < 0) ? standby : chosen;
				if (fits) {
					break;
				}
			}
		}
		if (chosen >= 0) {
			this.model.promoted.set(shard);
			this.model.place(shard, chosen);
			this.owned[chosen]++;
		}
	}

	/**
	 * Whether a participant has room in addition to its own shards, so that it loses none
	 * of them.
	 */
	private boolean hasRoom(int participant) {
		Integer max = this.model.participants[participant].maxShards();
		return this.model.room(participant) > 0 && (max == null || owned()[participant] < max);
	}

	private boolean belowShare(int participant) {
		return owned()[participant] < Rounding.ceiling(this.even * this.model.participants[participant].weight());
	}

	private int[] owned() {
		if (this.owned.length == 0) {
			this.owned = new int[this.model.participants.length];
			for (int owner : this.model.owner) {
				if (owner >= 0) {
					this.owned[owner]++;
				}
			}
			double weight = 0;
			for (Participant candidate : this.model.participants) {
				weight += candidate.draining() ? 0 : candidate.weight();
			}
			this.even = this.model.shards.length / weight;
		}
		return this.owned;
	}

}
