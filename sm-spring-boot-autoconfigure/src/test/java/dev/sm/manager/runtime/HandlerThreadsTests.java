package dev.sm.manager.runtime;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HandlerThreadsTests {

	private final Deque<Runnable> begun = new ArrayDeque<>();

	private final HandlerThreads threads = new HandlerThreads(this.begun::add);

	private final List<Integer> called = new ArrayList<>();

	@Test
	void quickCallsShareThreads() {
		call(10_000);
		assertThat(this.begun).hasSizeLessThan(20);
		this.begun.forEach(Runnable::run);
		assertThat(this.called).hasSize(10_000);
		assertThat(this.threads.isWaiting()).isFalse();
	}

	@Test
	void callsThatWaitGetMoreThreads() {
		call(10_000);
		for (int i = 0; i < 10; i++) {
			assertThat(this.threads.grow()).isTrue();
		}
		assertThat(this.begun).hasSize(HandlerThreads.MAX);
	}

	@Test
	void threadsEndWithTheLastCall() {
		call(1);
		this.begun.pop().run();
		call(1);
		this.begun.pop().run();
		assertThat(this.called).containsExactly(0, 0);
		assertThat(this.threads.grow()).isFalse();
		assertThat(this.begun).isEmpty();
	}

	private void call(int times) {
		for (int i = 0; i < times; i++) {
			int number = i;
			this.threads.execute(() -> this.called.add(number));
		}
	}

}
