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
		this.write.onResult(1L, null);
		assertThat(this.write).isNotDone();
		this.write.onResult(2L, null);
		assertThat(this.write).isCompletedWithValue(2L);
		this.write.onResult(null, FENCED);
		assertThat(this.write).isCompletedWithValue(2L);
	}

	@Test
	void failsOnceTooFewNodesAreLeft() {
		this.write.onResult(null, FAILURE);
		assertThat(this.write).isNotDone();
		this.write.onResult(null, FAILURE);
		assertThat(this.write).isCompletedExceptionally();
		assertThat(this.write.handle((response, failure) -> failure).join()).isSameAs(FAILURE);
		this.write.onResult(1L, null);
		assertThat(this.write).isCompletedExceptionally();
	}

	@Test
	void failsWithTheFirstFailureThatNoOtherNodeCanMakeUpFor() {
		this.write.onResult(1L, null);
		this.write.onResult(null, FENCED);
		assertThat(this.write).isCompletedExceptionally();
	}

}
