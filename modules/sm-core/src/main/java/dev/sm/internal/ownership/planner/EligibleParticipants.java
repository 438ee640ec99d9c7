package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The participants that may own a cohort's shards, and their loads while it is placed.
 * Arrays and methods identify a participant by its <em>position</em> among these, usually
 * called {@code i}, and not by its number in the {@link Model}. Mutable.
 */
final class EligibleParticipants {

	/** The model's number of the participant at each position. */
	final int[] participants;

	final double[] weight;

	final int[] zone;

	final int zones;

	/** How many of the cohort's shards each participant owns now. */
	final int[] current;

	/** The total size of the group's shards that each participant has been given. */
	final double[] load;

	/** Each participant's even share of the load; empty if only counts are balanced. */
	final double[] evenShare;

	private final Model model;

	private final Cohort cohort;

	/** The position of each of the model's participants, or -1 if it is not eligible. */
	private final int[] position;

	EligibleParticipants(Model model, Cohort cohort) {
		this.model = model;
		this.cohort = cohort;
		this.participants = cohort.eligible();
		int n = this.participants.length;
		this.weight = new double[n];
		this.zone = new int[n];
		this.load = new double[n];
		this.position = new int[model.participants.length];
		Arrays.fill(this.position, -1);
		Map<String, Integer> numbers = new HashMap<>();
		boolean spread = model.request.options().zoneSpread();
		for (int i = 0; i < n; i++) {
			Participant participant = model.participants[this.participants[i]];
			this.weight[i] = participant.weight();
			this.position[this.participants[i]] = i;
			this.zone[i] = numbers.computeIfAbsent(spread ? participant.zone() : "", (any) -> numbers.size());
			this.load[i] = cohort.group().load(this.participants[i]);
		}
		this.zones = Math.max(1, numbers.size());
		this.current = currentCounts();
		this.evenShare = cohort.isByCountOnly(model) ? new double[0] : evenShares();
	}

	private int[] currentCounts() {
		int[] counts = new int[this.position.length];
		for (int shard : this.cohort.shards()) {
			int owner = this.model.owner[shard];
			if (owner >= 0) {
				counts[owner]++;
			}
		}
		return Arrays.stream(this.participants).map((p) -> counts[p]).toArray();
	}

	private double[] evenShares() {
		double amount = 0;
		double[] base = this.load.clone();
		// A hot shard overloads any participant, so it counts as a fixed load of the one
		// that has it. Where counts are balanced, that holds only for the first hot shard
		// of a participant, because a second one could be swapped away.
		Set<Integer> withHotShard = new HashSet<>();
		for (int shard : this.cohort.shards()) {
			int i = givenTo(shard);
			if (i >= 0 && this.model.hot.get(shard)) {
				boolean firstHotShard = withHotShard.add(i);
				if (firstHotShard || !this.cohort.counted()) {
					continue;
				}
			}
			amount += this.model.sizes[shard];
			if (i >= 0) {
				base[i] = Math.max(0, base[i] - this.model.sizes[shard]);
			}
		}
		double[] room = new double[size()];
		Arrays.fill(room, Double.POSITIVE_INFINITY);
		double[] shares = EvenShares.of(amount, this.weight, base, room);
		for (int i = 0; i < shares.length; i++) {
			shares[i] += base[i];
		}
		return shares;
	}

	int size() {
		return this.participants.length;
	}

	/**
	 * Returns the participant that currently holds a shard.
	 * @return its position, or -1 if none of them holds it
	 */
	int holder(int shard) {
		int owner = this.model.owner[shard];
		return (owner >= 0) ? this.position[owner] : -1;
	}

	/**
	 * Returns the participant to which a shard was assigned.
	 * @return its position, or -1
	 */
	int givenTo(int shard) {
		int target = this.model.target[shard];
		return (target >= 0) ? this.position[target] : -1;
	}

	int room(int i) {
		return this.model.room(this.participants[i]);
	}

	String name(int i) {
		return this.model.participants[this.participants[i]].id();
	}

	void give(int shard, int i) {
		this.model.place(shard, this.participants[i]);
		this.cohort.group().add(this.participants[i], this.model.sizes[shard]);
		this.load[i] += this.model.sizes[shard];
	}

	/**
	 * Assigns shards to their current owners. This is {@link #give} for nearly all shards
	 * of a plan, so it updates the totals once for each participant.
	 * @param counts how many shards each participant may get; reduced by those that it
	 * keeps
	 * @return the shards that have not been assigned
	 */
	int[] keep(int[] counts) {
		int[] allowed = counts.clone();
		int[] unassigned = new int[this.cohort.shards().length
				- IntStream.range(0, size()).map((i) -> Math.min(counts[i], this.current[i])).sum()];
		keep(counts, unassigned);
		for (int i = 0; i < counts.length; i++) {
			int kept = allowed[i] - counts[i];
			this.model.held[this.participants[i]] += kept;
			this.model.placed += kept;
			this.cohort.group()
				.change(this.participants[i], kept, this.load[i] - this.cohort.group().load(this.participants[i]));
		}
		return unassigned;
	}

	/**
	 * The inner loop of {@link #keep(int[])}. It is small and calls no method, so that it
	 * is fast even before the JIT compiler has optimized it.
	 */
	private void keep(int[] counts, int[] unassigned) {
		int next = 0;
		for (int shard : this.cohort.shards()) {
			int i = holder(shard);
			if (i >= 0 && counts[i] > 0) {
				counts[i]--;
				this.model.target[shard] = this.model.owner[shard];
				this.load[i] += this.model.sizes[shard];
			}
			else {
				unassigned[next++] = shard;
			}
		}
	}

	/** Moves a shard to another participant for load balancing. */
	void move(int shard, int from, int to) {
		if (holder(shard) == from) {
			this.model.moveReasons.putIfAbsent(shard,
					Reasons.load(name(from), this.model.hasLoads() ? "load" : "weight", this.load[from],
							this.evenShare[from], this.model.request.options().tolerance()));
		}
		this.model.unplace(shard);
		this.cohort.group().remove(this.participants[from], this.model.sizes[shard]);
		this.load[from] -= this.model.sizes[shard];
		give(shard, to);
	}

	/** Records that a shard moves in exchange for another. */
	void recordExchange(int moved, int from, int inExchangeFor) {
		if (holder(moved) == from) {
			this.model.moveReasons.put(moved, Reasons.exchange(this.model.shards[inExchangeFor].id()));
		}
	}

	/**
	 * Orders participants by load per weight, and then by position. Remove a participant
	 * from a priority queue before giving it a shard, because the queue does not notice
	 * the change of its load.
	 */
	Comparator<Integer> leastLoadedFirst() {
		return (a, b) -> {
			int byLevel = Double.compare(level(a), level(b));
			return (byLevel != 0) ? byLevel : Integer.compare(a, b);
		};
	}

	Comparator<Integer> mostLoadedFirst() {
		return Comparator.comparingDouble(this::level).reversed();
	}

	private double level(int i) {
		return this.load[i] / this.weight[i];
	}

	boolean overloaded(int i) {
		return this.load[i] > this.evenShare[i] * (1 + this.model.request.options().tolerance()) + Rounding.EPSILON;
	}

	/**
	 * Returns the load at which balancing stops: the even share plus half the tolerance.
	 * If it stopped at the full tolerance, the next small change would move shards again.
	 */
	double goal(int i) {
		return this.evenShare[i] * (1 + this.model.request.options().tolerance() / 2);
	}

}
