package dev.sm.internal.start;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Finds the name that a user probably meant, for the message about a misspelled one.
 */
public final class NearestName {

	private NearestName() {
	}

	/**
	 * Returns the known name with the smallest edit distance. Ties go to the first in the
	 * alphabet.
	 */
	public static String of(String name, Collection<String> known) {
		return Collections.min(known, Comparator.<String>comparingInt((candidate) -> distance(name, candidate))
			.thenComparing(Comparator.naturalOrder()));
	}

	/** Counts the letters to add, remove or replace. Dashes do not count, as in Boot. */
	public static int distance(String one, String other) {
		String left = one.replace("-", "");
		String right = other.replace("-", "");
		int[] previous = IntStream.rangeClosed(0, right.length()).toArray();
		for (int row = 1; row <= left.length(); row++) {
			int[] current = new int[right.length() + 1];
			current[0] = row;
			for (int column = 1; column <= right.length(); column++) {
				int substitute = previous[column - 1] + ((left.charAt(row - 1) != right.charAt(column - 1)) ? 1 : 0);
				current[column] = Math.min(substitute, Math.min(previous[column], current[column - 1]) + 1);
			}
			previous = current;
		}
		return previous[right.length()];
	}

}
