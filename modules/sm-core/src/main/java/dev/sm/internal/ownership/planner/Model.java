package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.BitSet;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * The working state of one plan, whose phases fill in the targets. Shards and
 * participants are numbered in the order of their ids, so the order of the request's
 * collections does not matter. These numbers, usually called {@code s} and {@code p}, are
 * the indexes into all arrays. Not thread-safe.
 */
final class Model {

	/** No participant. */
	static final int NONE = -1;

	/** A participant that has left. */
	static final int GONE = -2;

	final PlanRequest request;

	final ShardLayout layout;

	final ShardSpec[] shards;

	final Participant[] participants;

	/** The current owner of each shard, or {@link #NONE} or {@link #GONE}. */
	final int[] owner;

	/** The planned owner of each shard, or {@link #NONE}. */
	final int[] target;

	/** How many shards have each participant as their target so far. */
	final int[] held;

	/** Why shards move, if that is for balance, a pin or an operator's request. */
	final Map<Integer, String> moveReasons = new HashMap<>();

	/** The size of each shard: its weight, or its measured load. */
	final double[] sizes;

	/** The shards that are each larger than any participant's even share. */
	final BitSet hot;

	/** The shards that load balancing must not move. */
	final BitSet resting;

	/** The number of shards with a target. */
	int placed;

	private final Map<String, Integer> index;

	Model(PlanRequest request) {
		this.request = request;
		this.participants = ShardLayout.distinctById(request.participants().toArray(new Participant[0]),
				Participant::id);
		this.layout = ShardLayout.of(request);
		this.shards = this.layout.shards;
		this.index = new HashMap<>(this.participants.length * 2);
		for (int p = 0; p < this.participants.length; p++) {
			this.index.put(this.participants[p].id(), p);
		}
		this.owner = owners();
		this.target = new int[this.shards.length];
		Arrays.fill(this.target, NONE);
		this.held = new int[this.participants.length];
		this.sizes = Sizes.of(this.layout, request.loads());
		this.hot = Sizes.hot(this);
		this.resting = resting();
	}

	private int[] owners() {
		if (this.request.owners() instanceof Targets targets && targets.layout() == this.layout) {
			return targets.owners(this);
		}
		int[] owners = new int[this.shards.length];
		for (int s = 0; s < owners.length; s++) {
			owners[s] = participant(this.request.owners().get(this.shards[s].id()));
		}
		return owners;
	}

	private Model(Model before) {
		this.request = before.request;
		this.participants = before.participants;
		this.layout = before.layout;
		this.shards = before.shards;
		this.index = before.index;
		this.owner = before.target;
		this.target = new int[this.shards.length];
		Arrays.fill(this.target, NONE);
		this.held = new int[this.participants.length];
		this.sizes = before.sizes;
		this.hot = before.hot;
		this.resting = before.resting;
	}

	private BitSet resting() {
		BitSet resting = new BitSet();
		if (!this.request.resting().isEmpty()) {
			for (int s = 0; s < this.shards.length; s++) {
				resting.set(s, this.request.resting().contains(this.shards[s].id()));
			}
		}
		return resting;
	}

	/** Returns the model of the same request after this plan was executed. */
	Model afterMoves() {
		return new Model(this);
	}

	/**
	 * Adopts the targets of a later model, but keeps existing reasons.
	 * @param later a model that was created from this one
	 */
	void adoptTargets(Model later) {
		System.arraycopy(later.target, 0, this.target, 0, this.target.length);
		later.moveReasons.forEach(this.moveReasons::putIfAbsent);
	}

	/**
	 * Returns the number of a participant.
	 * @param id its id, or {@code null}
	 * @return its number, {@link #GONE} if it has left, {@link #NONE} for {@code null}
	 */
	int participant(@Nullable String id) {
		return (id != null) ? this.index.getOrDefault(id, GONE) : NONE;
	}

	Set<String> excluded(int shard) {
		if (this.request.excluded().isEmpty()) {
			return Set.of();
		}
		return this.request.excluded().getOrDefault(this.shards[shard].id(), Set.of());
	}

	/**
	 * Returns the number of shards for which a participant has room.
	 * @return 0 or more
	 */
	int room(int participant) {
		Integer max = this.participants[participant].maxShards();
		return (max != null) ? Math.max(0, max - this.held[participant]) : Integer.MAX_VALUE;
	}

	void place(int shard, int participant) {
		this.target[shard] = participant;
		this.held[participant]++;
		this.placed++;
	}

	void unplace(int shard) {
		this.held[this.target[shard]]--;
		this.placed--;
		this.target[shard] = NONE;
	}

	/**
	 * Returns the same shards, the largest first.
	 */
	int[] largestFirst(int[] some) {
		return Arrays.stream(some).boxed().sorted((a, b) -> {
			int bySize = Double.compare(this.sizes[b], this.sizes[a]);
			return (bySize != 0) ? bySize : Integer.compare(a, b);
		}).mapToInt(Integer::intValue).toArray();
	}

	/**
	 * Whether a participant could own a shard if it were not draining and had room.
	 * @return whether tags, weight, pin and failures allow it
	 */
	boolean suits(int shard, int participant) {
		Participant candidate = this.participants[participant];
		String pin = this.shards[shard].pin();
		boolean pinnedElsewhere = pin != null && !pin.equals(candidate.id());
		return candidate.weight() > 0 && candidate.tags().containsAll(this.shards[shard].tags())
				&& !excluded(shard).contains(candidate.id()) && !pinnedElsewhere;
	}

	/** Whether the sizes are measured loads, and not only weights. */
	@SuppressWarnings("ReferenceEquality")
	boolean hasLoads() {
		return this.sizes != this.layout.weights;
	}

	/** The weights of the participants that take shards. */
	DoubleSummaryStatistics activeWeights() {
		return Arrays.stream(this.participants)
			.filter((participant) -> !participant.draining() && participant.weight() > 0)
			.mapToDouble(Participant::weight)
			.summaryStatistics();
	}

}
