package dev.sm.internal.jdbc;

import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests for {@link Batches}. Each row is its own size. */
class BatchesTests {

	@Test
	void aBatchEndsAtTheLimitOfRows() {
		assertThat(split(1, 1, 1, 1)).containsExactly(List.of(1, 1, 1), List.of(1));
	}

	@Test
	void aBatchEndsBeforeItExceedsTheLimitOfBytes() {
		assertThat(split(4, 6, 1, 9, 2)).containsExactly(List.of(4, 6), List.of(1, 9), List.of(2));
	}

	@Test
	void aRowAboveTheLimitGetsABatchOfItsOwn() {
		assertThat(split(11, 1, 12, 0)).containsExactly(List.of(11), List.of(1), List.of(12), List.of(0));
	}

	@Test
	void noRowsMakeNoBatch() {
		assertThat(split()).isEmpty();
	}

	private static List<List<Integer>> split(Integer... rows) {
		return Batches.split(List.of(rows), 3, 10, Integer::longValue);
	}

}
