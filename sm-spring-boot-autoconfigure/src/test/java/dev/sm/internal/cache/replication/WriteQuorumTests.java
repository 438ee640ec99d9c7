package dev.sm.internal.cache.replication;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class WriteQuorumTests {

	private static final Throwable FAILURE = new IllegalStateException("refused");

	private final WriteQuorum<Long> write = new WriteQuorum<>(3, 2);

	@Test
	void isDoneOnceAsManyNodesAsNeededHaveResponded() {
		this.write.onResponse(1L);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.OPEN);
		this.write.onResponse(2L);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.DONE);
		assertThat(this.write.response()).isEqualTo(2L);
		this.write.failed(FAILURE, true);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.DONE);
	}

	@Test
	void failsOnceTooFewNodesAreLeft() {
		this.write.failed(FAILURE, false);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.OPEN);
		this.write.failed(FAILURE, false);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.FAILED);
		assertThat(this.write.failure()).isSameAs(FAILURE);
		this.write.onResponse(1L);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.FAILED);
	}

	@Test
	void failsWithTheFirstFailureThatNoOtherNodeCanMakeUpFor() {
		this.write.onResponse(1L);
		this.write.failed(FAILURE, true);
		assertThat(this.write.state()).isEqualTo(WriteQuorum.State.FAILED);
	}

}
