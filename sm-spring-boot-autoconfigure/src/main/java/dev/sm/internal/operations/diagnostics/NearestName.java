package dev.sm.internal.operations.diagnostics;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Search for the most similar name. */
public final class NearestName {

	private NearestName() {
	}

	/** By edit distance; of several, the first in the alphabet. */
	public static Optional<String> of(String name, Collection<String> known) {
		return known.stream()
			.min(Comparator.<String>comparingInt((candidate) -> distance(name, candidate))
				.thenComparing(Comparator.naturalOrder()));
	}

	/**
	 * Returns the most similar key. A key with the same last part in another group counts
	 * as similar too. A key is given as its parts.
	 */
	public static Optional<String> ofKey(List<String> key, Collection<List<String>> known) {
		return known.stream()
			.min(Comparator.<List<String>>comparingInt((candidate) -> distance(key, candidate))
				.thenComparing((candidate) -> String.join(".", candidate)))
			.map((nearest) -> String.join(".", nearest));
	}

	private static int distance(List<String> key, List<String> candidate) {
		int whole = distance(String.join(".", key), String.join(".", candidate));
		int last = distance(key.get(key.size() - 1), candidate.get(candidate.size() - 1));
		int common = 0;
		while (common < Math.min(key.size(), candidate.size()) - 1 && key.get(common).equals(candidate.get(common))) {
			common++;
		}
		int elsewhere = key.size() - 1 - common + Math.abs(key.size() - candidate.size());
		return Math.min(whole, 3 + 2 * last + elsewhere);
	}

	/** The Levenshtein distance, computed with two rows of the matrix. */
	static int distance(String left, String right) {
		int[] previous = new int[right.length() + 1];
		int[] current = new int[right.length() + 1];
		for (int column = 0; column <= right.length(); column++) {
			previous[column] = column;
		}
		for (int row = 1; row <= left.length(); row++) {
			current[0] = row;
			for (int column = 1; column <= right.length(); column++) {
				int substitute = previous[column - 1] + ((left.charAt(row - 1) != right.charAt(column - 1)) ? 1 : 0);
				current[column] = Math.min(substitute, Math.min(previous[column], current[column - 1]) + 1);
			}
			int[] swap = previous;
			previous = current;
			current = swap;
		}
		return previous[right.length()];
	}

}
