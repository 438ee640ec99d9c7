package dev.sm.internal.backplane.connection;

import java.time.Duration;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ClockOffsetTests {

	private final ClockOffset offset = new ClockOffset();

	@Test
	void aDelayedRequestOrReplyChangesNothing() {
		this.offset.sample(0, 1001, 2);
		this.offset.sample(10, 1500, 501);
		this.offset.sample(600, 1601, 900);
		assertThat(this.offset.offsetNanos()).isEqualTo(999);
	}

	@Test
	void followsADriftInBothDirections() {
		this.offset.sample(0, 1001, 2);
		this.offset.sample(100, 1111, 102);
		assertThat(this.offset.offsetNanos()).isBetween(1009L, 1011L);
		this.offset.sample(200, 1191, 202);
		assertThat(this.offset.offsetNanos()).isBetween(989L, 991L);
	}

	@Test
	void needsSeveralSamplesAndARecentOne() {
		this.offset.sample(0, 1001, 2);
		assertThat(this.offset.isKnown(2)).isFalse();
		this.offset.sample(2, 1003, 4);
		this.offset.sample(4, 1005, 6);
		assertThat(this.offset.isKnown(6)).isTrue();
		assertThat(this.offset.isKnown(Duration.ofHours(1).toNanos())).isFalse();
	}

}
