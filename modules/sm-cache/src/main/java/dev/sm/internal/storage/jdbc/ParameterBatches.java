package dev.sm.internal.storage.jdbc;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToLongFunction;

import dev.sm.internal.jdbc.Batches;

/**
 * Splits lists into batches of a few fixed sizes. A statement has a question mark for
 * each item, so each size is another statement. With few sizes, the driver can keep them
 * all prepared.
 */
final class ParameterBatches {

	private static final int[] SIZES = { 256, 32, 4, 1 };

	private ParameterBatches() {
	}

	/**
	 * Returns batches without padding, each of about a megabyte at most unless it has a
	 * single item.
	 */
	static <T> List<List<T>> exact(List<T> items, ToLongFunction<T> bytes) {
		List<List<T>> chunks = new ArrayList<>();
		int from = 0;
		while (from < items.size()) {
			int size = exactSize(
					Batches.first(items.subList(from, items.size()), SIZES[0], Batches.MAX_BYTES, bytes).size());
			chunks.add(items.subList(from, from + size));
			from += size;
		}
		return chunks;
	}

	private static int exactSize(int count) {
		for (int size : SIZES) {
			if (size <= count) {
				return size;
			}
		}
		return 1;
	}

	/**
	 * Returns batches that are padded with their last item, for {@code in} conditions.
	 */
	static <T> List<List<T>> padded(List<T> items) {
		List<List<T>> chunks = new ArrayList<>();
		for (int from = 0; from < items.size(); from += SIZES[0]) {
			List<T> part = items.subList(from, Math.min(items.size(), from + SIZES[0]));
			List<T> chunk = new ArrayList<>(part);
			chunk.addAll(Collections.nCopies(paddedSize(part.size()) - part.size(), part.get(part.size() - 1)));
			chunks.add(chunk);
		}
		return chunks;
	}

	private static int paddedSize(int count) {
		int size = SIZES[0];
		for (int candidate : SIZES) {
			if (candidate >= count) {
				size = candidate;
			}
		}
		return size;
	}

}
