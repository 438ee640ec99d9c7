package dev.sm.internal.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Splits rows into batches that are limited in bytes as well as in rows. A limit on rows
 * alone lets large rows exceed the database's packet size, or the heap.
 */
public final class Batches {

	/** The usual limit for the bytes of a batch. */
	public static final int MAX_BYTES = 1 << 20;

	private Batches() {
	}

	/** Splits rows into batches of at most {@link #MAX_BYTES}. */
	public static <T> List<List<T>> split(List<T> rows, int maxRows, ToLongFunction<? super T> bytes) {
		return split(rows, maxRows, MAX_BYTES, bytes);
	}

	/**
	 * Returns views of the list, in its order, none of which is empty. A row that exceeds
	 * the limit by itself gets a batch of its own.
	 */
	public static <T> List<List<T>> split(List<T> rows, int maxRows, long maxBytes, ToLongFunction<? super T> bytes) {
		List<List<T>> batches = new ArrayList<>();
		int from = 0;
		while (from < rows.size()) {
			int count = first(rows.subList(from, rows.size()), maxRows, maxBytes, bytes).size();
			batches.add(rows.subList(from, from + count));
			from += count;
		}
		return batches;
	}

	/** Returns only the first batch, which is empty if there are no rows. */
	public static <T> List<T> first(List<T> rows, int maxRows, long maxBytes, ToLongFunction<? super T> bytes) {
		int count = 0;
		long total = 0;
		for (T row : rows) {
			total += bytes.applyAsLong(row);
			if (count > 0 && (count >= maxRows || total > maxBytes)) {
				break;
			}
			count++;
		}
		return rows.subList(0, count);
	}

}
