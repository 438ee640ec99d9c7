package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * The last phase of a plan, which turns the model's targets into a {@link Plan}. It
 * orders the moves by urgency, and explains the shards that could not be placed.
 */
final class PlanAssembler {

	/** The rank of moves that only improve the balance, which are the least urgent. */
	private static final int BALANCE = 3;

	private final Model model;

	private final Reasons reasons;

	private final List<RankedMove> moves = new ArrayList<>();

	private final Map<String, String> unplaced = new HashMap<>();

	private final Map<String, String> notes = new HashMap<>();

	PlanAssembler(Model model) {
		this.model = model;
		this.reasons = new Reasons(model);
	}

	Plan plan() {
		boolean[] draining = new boolean[this.model.participants.length];
		for (int p = 0; p < draining.length; p++) {
			draining[p] = this.model.participants[p].draining();
		}
		for (int s = nextUnsettled(0, draining); s < this.model.shards.length; s = nextUnsettled(s + 1, draining)) {
			int target = this.model.target[s];
			if (target < 0) {
				addUnplaced(s);
			}
			else if (target != this.model.owner[s]) {
				addMove(s, this.model.participants[target].id());
			}
			else {
				addDrainingNote(s, this.model.participants[target]);
			}
		}
		sortMoves();
		Targets targets = new Targets(this.model.layout,
				Arrays.stream(this.model.participants).map(Participant::id).toArray(String[]::new), this.model.target);
		return new Plan(targets, this.moves.stream().map(RankedMove::move).toList(), this.unplaced, hot(), this.notes);
	}

	/** Skips the shards that stay with an owner that is not draining, which most do. */
	private int nextUnsettled(int from, boolean[] draining) {
		int[] target = this.model.target;
		int[] owner = this.model.owner;
		int s = from;
		while (s < target.length && target[s] >= 0 && target[s] == owner[s] && !draining[target[s]]) {
			s++;
		}
		return s;
	}

	/** Sorts the moves by rank, and those for balance by their benefit. */
	private void sortMoves() {
		Comparator<RankedMove> order = Comparator.comparingInt(RankedMove::rank);
		if (this.moves.stream().anyMatch((move) -> move.rank == BALANCE)) {
			MoveBenefit benefit = new MoveBenefit(this.model);
			order = order.thenComparingDouble((move) -> (move.rank == BALANCE) ? -benefit.of(move.shard) : 0);
		}
		this.moves.sort(order);
	}

	private Map<String, String> hot() {
		Map<String, String> hot = new HashMap<>();
		this.model.hot.stream().forEach((shard) -> hot.put(this.model.shards[shard].id(), this.reasons.hot(shard)));
		return hot;
	}

	private void addUnplaced(int shard) {
		this.unplaced.put(this.model.shards[shard].id(), this.reasons.unplaced(shard));
		if (this.model.owner[shard] >= 0) {
			addMove(shard, null);
		}
	}

	private void addDrainingNote(int shard, Participant participant) {
		this.notes.put(this.model.shards[shard].id(),
				"stays on '" + participant.id() + "', which is draining: " + this.reasons.unplaced(shard));
	}

	private void addMove(int shard, @Nullable String to) {
		int owner = this.model.owner[shard];
		String from = (owner >= 0) ? this.model.participants[owner].id() : null;
		String why = this.model.moveReasons.get(shard);
		boolean couldStay = owner >= 0 && !this.model.participants[owner].draining();
		String reason = (why != null && couldStay) ? why : this.reasons.forcedMove(shard);
		this.moves.add(new RankedMove(rank(owner, reason), shard,
				new Plan.Move(this.model.shards[shard].id(), from, to, reason)));
	}

	/** Returns the rank of a move. The lower it is, the more urgent the move. */
	private int rank(int owner, String reason) {
		if (owner < 0) {
			return 0;
		}
		if (this.model.participants[owner].draining()) {
			return 1;
		}
		return reason.startsWith(Reasons.BALANCE) ? BALANCE : 2;
	}

	/** Move with its urgency. */
	private record RankedMove(int rank, int shard, Plan.Move move) {

	}

}
