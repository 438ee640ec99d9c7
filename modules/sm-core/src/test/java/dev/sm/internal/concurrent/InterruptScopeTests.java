package dev.sm.internal.concurrent;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class InterruptScopeTests {

	@Test
	void aThreadIsInterruptedOnlyOnce() {
		try (InterruptScope scope = InterruptScope.open()) {
			scope.interrupt();
			assertThat(Thread.interrupted()).isTrue();
			scope.interrupt();
			assertThat(Thread.interrupted()).isFalse();
		}
	}

	@Test
	void anInterruptEndsWithItsScope() {
		try (InterruptScope scope = InterruptScope.open()) {
			scope.interrupt();
		}
		assertThat(Thread.interrupted()).isFalse();
	}

	@Test
	void aLateInterruptHasNoEffect() {
		InterruptScope scope = InterruptScope.open();
		scope.close();
		scope.interrupt();
		assertThat(Thread.interrupted()).isFalse();
	}

}
