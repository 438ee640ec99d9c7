package dev.sm.cache;

import java.util.List;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * Estimate of what a {@linkplain PoolMigrations migration} would move. Immutable.
 *
 * @param share the share of all possible keys that moves: 0 to 1
 * @param moves the estimate for each pair of nodes
 */
public record MigrationPlan(double share, List<Move> moves) {

	public MigrationPlan {
		moves = List.copyOf(moves);
	}

	/**
	 * Returns the estimated number of keys that move.
	 * @return the sum, or {@code null} if the size of a node is unknown
	 */
	public @Nullable Long keys() {
		return sum(Move::keys);
	}

	/**
	 * Returns the estimated number of bytes that move.
	 * @return the sum, or {@code null} if the size of a node is unknown
	 */
	public @Nullable Long bytes() {
		return sum(Move::bytes);
	}

	private @Nullable Long sum(Function<Move, @Nullable Long> what) {
		long sum = 0;
		for (Move move : this.moves) {
			Long part = what.apply(move);
			if (part == null) {
				return null;
			}
			sum += part;
		}
		return sum;
	}

	/**
	 * Estimate of what moves from one node to another.
	 *
	 * @param from the old node
	 * @param to the new node
	 * @param share its share of all possible keys: 0 to 1
	 * @param keys the estimated number of keys; {@code null} if the old node did not
	 * return it in time
	 * @param bytes their estimated size in bytes; {@code null} if unknown
	 */
	public record Move(String from, String to, double share, @Nullable Long keys, @Nullable Long bytes) {

	}

}
