package dev.sm.continuum;

import java.util.List;

/**
 * Says what share of all possible keys gets another node if one {@link Continuum}
 * replaces another.
 *
 * @param share the share of all keys that moves, 0 to 1
 * @param moves the share for each pair of nodes, the largest first, then by name
 */
public record ContinuumDiff(double share, List<Move> moves) {

	/**
	 * Copies the list.
	 */
	public ContinuumDiff {
		moves = List.copyOf(moves);
	}

	/**
	 * Compares two continua. The result is exact if both have the same algorithm and hash
	 * function. Otherwise, the two place keys independently of each other, and each share
	 * is the product of the nodes' shares. Hash tags are ignored: the result applies to
	 * keys without one.
	 * @param from the old continuum
	 * @param to the new continuum
	 * @return the difference
	 */
	public static ContinuumDiff between(Continuum from, Continuum to) {
		MoveTally tally = new MoveTally();
		if (!(from instanceof HashedContinuum hashed) || !hashed.tally(to, tally)) {
			from.shares()
				.forEach((source, left) -> to.shares()
					.forEach((target, right) -> tally.add(source, target, left * right)));
		}
		return tally.diff();
	}

	/**
	 * Share of the keys that moves from one node to another.
	 *
	 * @param from the node that loses keys
	 * @param to the node that receives them
	 * @param share the share of all keys, above 0 and up to 1
	 */
	public record Move(String from, String to, double share) {

	}

}
