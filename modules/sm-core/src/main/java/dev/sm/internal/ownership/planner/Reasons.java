package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.shard.ShardSpec;

/**
 * Factory for the messages that explain why shards move, stay or have no owner.
 */
final class Reasons {

	/** The start of the reason for every move that only the balance requires. */
	static final String BALANCE = "for balance";

	private final Model model;

	/** Caches why shards have no owner, by required tags and excluded participants. */
	private final Map<List<Set<String>>, String> unplacedReasons = new HashMap<>();

	Reasons(Model model) {
		this.model = model;
	}

	static String balance(String participant, int held, double even) {
		int floor = Rounding.floor(even);
		int ceiling = Rounding.ceiling(even);
		return BALANCE + ": '" + participant + "' held " + held + ", even share is " + floor
				+ ((ceiling > floor) ? " to " + ceiling : "");
	}

	static String load(String participant, String measure, double held, double even, double tolerance) {
		return String.format(Locale.ROOT, BALANCE + ": '%s' had %s %.4g, even share is %.4g (tolerance %.4g %%)",
				participant, measure, held, even, tolerance * 100);
	}

	static String exchange(String shard) {
		return BALANCE + ": in exchange for shard '" + shard + "'";
	}

	/** Explains why a shard has too much load, and what would help. */
	String hot(int shard) {
		double total = 0;
		for (int s = 0; s < this.model.sizes.length; s++) {
			total += (this.model.layout.group[s] == this.model.layout.group[shard]) ? this.model.sizes[s] : 0;
		}
		ShardSpec spec = this.model.shards[shard];
		Double load = this.model.request.loads().get(spec.id());
		String measure = (load != null) ? "load" : "weight";
		double amount = (load != null) ? load : spec.weight();
		double neededWeight = this.model.sizes[shard] * this.model.activeWeights().getSum() / total;
		return String.format(Locale.ROOT,
				"too much load for any participant: its %s of %.4g needs the even share of a participant with weight %.3g; split it",
				measure, amount, neededWeight);
	}

	/** Explains why a shard had to leave its owner, regardless of the balance. */
	String forcedMove(int shard) {
		int owner = this.model.owner[shard];
		if (owner == Model.NONE) {
			return "it had no owner";
		}
		if (owner == Model.GONE) {
			return "participant '" + this.model.request.owners().get(this.model.shards[shard].id()) + "' is gone";
		}
		Participant from = this.model.participants[owner];
		String pin = this.model.shards[shard].pin();
		if (from.draining()) {
			return "'" + from.id() + "' is draining";
		}
		if (pin != null && !pin.equals(from.id())) {
			return "pinned to '" + pin + "'";
		}
		if (from.weight() == 0) {
			return "'" + from.id() + "' has weight 0";
		}
		if (!from.tags().containsAll(this.model.shards[shard].tags())) {
			return "'" + from.id() + "' lacks the tags " + lacking(from, this.model.shards[shard].tags());
		}
		if (this.model.excluded(shard).contains(from.id())) {
			// The shard has failed there, or the owner is starting or does not offer it.
			return "'" + from.id() + "' cannot run it";
		}
		return "'" + from.id() + "' may hold at most " + from.maxShards() + " (max-shards)";
	}

	/** Explains why a shard has no owner. */
	String unplaced(int shard) {
		ShardSpec spec = this.model.shards[shard];
		if (spec.pin() != null) {
			return "pinned to '" + spec.pin() + "', " + pinned(shard, this.model.participant(spec.pin()));
		}
		return this.unplacedReasons.computeIfAbsent(List.of(spec.tags(), this.model.excluded(shard)),
				(any) -> noEligibleParticipant(spec, this.model.excluded(shard)));
	}

	/**
	 * Applies the requirements one by one, and names the first that leaves no candidate.
	 */
	private String noEligibleParticipant(ShardSpec spec, Set<String> excluded) {
		List<Participant> candidates = new ArrayList<>(List.of(this.model.participants));
		if (candidates.isEmpty()) {
			return "there are no participants";
		}
		candidates.removeIf((each) -> !each.tags().containsAll(spec.tags()));
		if (candidates.isEmpty()) {
			return "no participant has the tags " + spec.tags();
		}
		candidates.removeIf((each) -> each.weight() == 0);
		if (candidates.isEmpty()) {
			return "every participant" + (spec.tags().isEmpty() ? "" : " that has the tags " + spec.tags())
					+ " has weight 0";
		}
		candidates.removeIf((each) -> excluded.contains(each.id()));
		if (candidates.isEmpty()) {
			return "no eligible participant is left to try";
		}
		long active = candidates.stream().filter((each) -> !each.draining()).count();
		return (active == 0) ? eligible(candidates.size(), "draining") : eligible(active, "full (max-shards)");
	}

	private static String eligible(long count, String what) {
		return (count == 1) ? "the only eligible participant is " + what
				: "all " + count + " eligible participants are " + what;
	}

	private String pinned(int shard, int participant) {
		if (participant < 0) {
			return "which is not running";
		}
		Participant pin = this.model.participants[participant];
		ShardSpec spec = this.model.shards[shard];
		if (pin.weight() == 0) {
			return "which has weight 0";
		}
		if (!pin.tags().containsAll(spec.tags())) {
			return "which lacks the tags " + lacking(pin, spec.tags());
		}
		if (this.model.excluded(shard).contains(pin.id())) {
			return "where it failed";
		}
		return pin.draining() ? "which is draining" : "which is full (max-shards)";
	}

	private static Set<String> lacking(Participant participant, Set<String> tags) {
		Set<String> lacking = new TreeSet<>(tags);
		lacking.removeAll(participant.tags());
		return lacking;
	}

}
