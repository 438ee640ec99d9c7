package dev.sm.internal.cache.replication;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

class RecentLatenciesTests {

	@Test
	void theDelayIsWhatMostRequestsTake() {
		RecentLatencies latencies = new RecentLatencies(7);
		assertThat(latencies.p95Nanos()).isEqualTo(7);
		IntStream.rangeClosed(1, 320).forEach((request) -> latencies.record(request % 100));
		assertThat(latencies.p95Nanos()).isBetween(90L, 99L);
	}

	@Test
	void moreRequestsThanAnIntCanCountAreRecorded() {
		RecentLatencies latencies = new RecentLatencies(7);
		// recording that many would take minutes
		ReflectionTestUtils.setField(latencies, "count", Integer.MAX_VALUE);
		IntStream.range(0, 1000).forEach((request) -> latencies.record(42));
		assertThat(latencies.p95Nanos()).isEqualTo(42);
	}

}
