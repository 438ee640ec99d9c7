package dev.sm.internal.cache.migration;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What progress says to whoever waits for its end.
 */
class CopyProgressTests {

	@Test
	void nothingRemainsOnlyOnceThatIsSure() {
		assertThat(new CopyProgress(1, 5, 0L, false, null).remaining()).isNull();
		assertThat(new CopyProgress(1, 5, 3L, false, null).remaining()).isEqualTo(3);
		assertThat(new CopyProgress(1, 5, 0L, true, null).remaining()).isZero();
	}

	@Test
	void sameHoldsForWhatAnotherInstanceHasWritten() {
		assertThat(CopyProgress.parse("sm-progress 1\n1\n5\n0\nfalse\n\n").remaining()).isNull();
		CopyProgress clean = new CopyProgress(1, 5, 0L, true, null);
		assertThat(CopyProgress.parse(clean.format())).isEqualTo(clean);
	}

}
