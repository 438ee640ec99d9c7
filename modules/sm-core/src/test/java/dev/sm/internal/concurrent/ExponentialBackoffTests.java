package dev.sm.internal.concurrent;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class ExponentialBackoffTests {

	@ParameterizedTest
	@CsvSource({ "-1, 100", "0, 100", "1, 200", "5, 3200", "6, 5000", "57, 5000", "64, 5000", "2147483647, 5000" })
	void delayDoublesUpToTheLimit(int retries, long expected) {
		assertThat(ExponentialBackoff.delay(100, 5000, retries)).isEqualTo(expected);
	}

}
