package dev.sm.internal.cache.replication;

import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class WriteQuorumTests {

	private static final Throwable FAILURE = new IllegalStateException("refused");

	private static final Throwable FENCED = new FencedOffException("n1", new Fence("orders/1", 1));

	private final WriteQuorum<Long> write = new WriteQuorum<>(3, 2);

	@Test
	void isDoneOnceAsManyNodesAsNeededHaveResponded() {
		this.write.ended(1L, null);
		assertThat(this.write).isNotDone();
		this.write.ended(2L, null);
		assertThat(this.write).isCompletedWithValue(2L);
		this.write.ended(null, FENCED);
		assertThat(this.write).isCompletedWithValue(2L);
	}

	@Test
	void failsOnceTooFewNodesAreLeft() {
		this.write.ended(null, FAILURE);
		assertThat(this.write).isNotDone();
		this.write.ended(null, FAILURE);
		assertThat(this.write).isCompletedExceptionally();
		assertThat(this.write.handle((response, failure) -> failure).join()).isSameAs(FAILURE);
		this.write.ended(1L, null);
		assertThat(this.write).isCompletedExceptionally();
	}

	@Test
	void failsWithTheFirstFailureThatNoOtherNodeCanMakeUpFor() {
		this.write.ended(1L, null);
		this.write.ended(null, FENCED);
		assertThat(this.write).isCompletedExceptionally();
	}

}
