package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Divides the shards that {@link Pins} has not dealt with into cohorts. Those with the
 * fewest eligible participants are placed first, because the others have more choice, and
 * can fill the remaining gaps.
 */
final class Cohorts {

	private final Model model;

	private final GroupLoad[] groups;

	private final Map<Requirement, int[]> eligible = new HashMap<>();

	private final List<Cohort> cohorts = new ArrayList<>();

	Cohorts(Model model) {
		this.model = model;
		this.groups = new GroupLoad[model.layout.counted.length];
		Arrays.setAll(this.groups, (any) -> new GroupLoad(model.participants.length));
	}

	List<Cohort> build() {
		boolean mustSplit = !this.model.request.preferred().isEmpty() || !this.model.request.excluded().isEmpty();
		countPlaced();
		for (ShardLayout.Kind kind : this.model.layout.kinds) {
			if (mustSplit) {
				split(kind);
			}
			else {
				add(kind, Set.of(), kind.shards());
			}
		}
		this.cohorts.sort(Comparator.comparingInt((cohort) -> cohort.eligible().length));
		return this.cohorts;
	}

	/** Adds the shards that {@link Pins} has placed to the loads of their groups. */
	private void countPlaced() {
		if (this.model.placed == 0) {
			return;
		}
		for (int s = 0; s < this.model.target.length; s++) {
			if (this.model.target[s] >= 0) {
				this.groups[this.model.layout.group[s]].add(this.model.target[s], this.model.sizes[s]);
			}
		}
	}

	/**
	 * Makes a cohort for each set of excluded participants among the shards of one kind.
	 * Shards that already have a target are left out.
	 */
	private void split(ShardLayout.Kind kind) {
		Map<String, IntStream.Builder> members = new TreeMap<>();
		for (int shard : kind.shards()) {
			if (this.model.target[shard] < 0) {
				Set<String> excluded = this.model.excluded(shard);
				String key = excluded.isEmpty() ? "" : new TreeSet<>(excluded).toString();
				members.computeIfAbsent(key, (any) -> IntStream.builder()).add(shard);
			}
		}
		for (IntStream.Builder found : members.values()) {
			int[] shards = found.build().toArray();
			add(kind, this.model.excluded(shards[0]), shards);
		}
	}

	private void add(ShardLayout.Kind kind, Set<String> excluded, int[] shards) {
		GroupLoad group = this.groups[kind.group()];
		Cohort cohort = new Cohort(group, this.model.layout.counted[kind.group()], shards,
				this.eligible.computeIfAbsent(new Requirement(kind.tags(), excluded), this::eligible));
		group.expect(cohort);
		this.cohorts.add(cohort);
	}

	private int[] eligible(Requirement requirement) {
		Participant[] participants = this.model.participants;
		return IntStream.range(0, participants.length).filter((p) -> {
			Participant participant = participants[p];
			boolean takesShards = participant.weight() > 0 && !participant.draining() && this.model.room(p) > 0;
			return takesShards && participant.tags().containsAll(requirement.tags)
					&& !requirement.excluded.contains(participant.id());
		}).toArray();
	}

	/** Requirements that the shards of a cohort share. */
	private record Requirement(Set<String> tags, Set<String> excluded) {

	}

}
