package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HandlerThreadsTests {

	private final Deque<Runnable> begun = new ArrayDeque<>();

	private final HandlerThreads threads = new HandlerThreads(this.begun::add, Duration.ofSeconds(5));

	private final List<Integer> called = new ArrayList<>();

	@Test
	void quickCallsShareThreads() {
		call(10_000);
		assertThat(this.begun).hasSizeLessThan(20);
		this.begun.forEach(Runnable::run);
		assertThat(this.called).hasSize(10_000);
		assertThat(this.threads.hasQueuedCalls()).isFalse();
	}

	@Test
	@Tag("full")
	void callsThatWaitGetMoreThreads() {
		Semaphore end = new Semaphore(0);
		HandlerThreads real = new HandlerThreads((work) -> new Thread(work).start(), Duration.ofMillis(100));
		for (int i = 0; i < 2 * HandlerThreads.MAX_THREADS; i++) {
			real.execute(end::acquireUninterruptibly);
		}
		try {
			Awaitility.await()
				.atMost(Duration.ofSeconds(60))
				.until(() -> real.grow(System.nanoTime()) && end.getQueueLength() == HandlerThreads.MAX_THREADS);
		}
		finally {
			end.release(2 * HandlerThreads.MAX_THREADS);
		}
	}

	@Test
	void quickCallsGetNoMoreThreadsUnlessTheSessionHasEnded() {
		Semaphore end = new Semaphore(0);
		AtomicInteger started = new AtomicInteger();
		AtomicInteger entered = new AtomicInteger();
		HandlerThreads real = new HandlerThreads((work) -> {
			started.incrementAndGet();
			new Thread(work).start();
		}, Duration.ofSeconds(5));
		for (int i = 0; i < 1000; i++) {
			real.execute(() -> {
				entered.incrementAndGet();
				end.acquireUninterruptibly();
			});
		}
		ConditionFactory soon = Awaitility.await().pollInterval(Duration.ofMillis(1));
		try {
			soon.until(() -> real.grow(0) && entered.get() == HandlerThreads.EAGER_THREADS);
			end.release(100);
			soon.until(() -> entered.get() == HandlerThreads.EAGER_THREADS + 100);
			real.grow(Duration.ofMillis(1000).toNanos());
			assertThat(started).hasValue(HandlerThreads.EAGER_THREADS);
			real.markUrgent();
			real.grow(Duration.ofMillis(1010).toNanos());
			assertThat(started).hasValue(2 * HandlerThreads.EAGER_THREADS);
		}
		finally {
			end.release(1000);
		}
	}

	@Test
	void executorThatHasNoFreeThreadIsNotAskedForMore() {
		call(10_000);
		for (int i = 0; i < 10; i++) {
			assertThat(this.threads.grow(0)).isTrue();
		}
		assertThat(this.begun).hasSizeLessThan(20);
	}

	@Test
	void threadsEndWithTheLastCall() {
		call(1);
		this.begun.pop().run();
		call(1);
		this.begun.pop().run();
		assertThat(this.called).containsExactly(0, 0);
		assertThat(this.threads.grow(0)).isFalse();
		assertThat(this.begun).isEmpty();
	}

	private void call(int times) {
		for (int i = 0; i < times; i++) {
			int number = i;
			this.threads.execute(() -> this.called.add(number));
		}
	}

}
