package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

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
		try (Backlog backlog = new Backlog()) {
			assertThat(backlog.threadsAfterASecondWithReturns(100)).isEqualTo(HandlerThreads.EAGER_THREADS);
			backlog.threads.markUrgent();
			assertThat(backlog.threadsAfter(Duration.ofMillis(10))).isEqualTo(2 * HandlerThreads.EAGER_THREADS);
		}
	}

	@Test
	void slowCallsThatBeginToHangGetMoreThreadsAgain() {
		try (Backlog backlog = new Backlog()) {
			assertThat(backlog.threadsAfterASecondWithReturns(10)).isEqualTo(2 * HandlerThreads.EAGER_THREADS);
			assertThat(backlog.threadsAfterASecondWithReturns(0)).isEqualTo(4 * HandlerThreads.EAGER_THREADS);
		}
	}

	@Test
	void slowCallsGetMoreThreadsOnlyIfTheLastOnesHaveHelped() {
		try (Backlog backlog = new Backlog()) {
			int doubled = backlog.threadsAfterASecondWithReturns(10);
			assertThat(backlog.threadsAfterASecondWithReturns(10)).isEqualTo(doubled);
			assertThat(backlog.threadsAfterASecondWithReturns(20)).isEqualTo(2 * doubled);
		}
	}

	@Test
	void callIsRejectedIfNoThreadCanEverRunIt() {
		HandlerThreads closed = new HandlerThreads((work) -> {
			throw new RejectedExecutionException();
		}, Duration.ofSeconds(5));
		assertThatExceptionOfType(RejectedExecutionException.class)
			.isThrownBy(() -> closed.execute(() -> this.called.add(0)));
		assertThat(closed.hasQueuedCalls()).isFalse();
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

	/**
	 * Many calls that block until the test lets them return. At first they occupy
	 * {@link HandlerThreads#EAGER_THREADS} threads.
	 */
	private static final class Backlog implements AutoCloseable {

		private static final int CALLS = 1000;

		private final ConditionFactory soon = Awaitility.await().pollInterval(Duration.ofMillis(1));

		private final Semaphore end = new Semaphore(0);

		private final AtomicInteger started = new AtomicInteger();

		private final AtomicInteger entered = new AtomicInteger();

		private final HandlerThreads threads = new HandlerThreads((work) -> {
			this.started.incrementAndGet();
			new Thread(work).start();
		}, Duration.ofSeconds(5));

		private int returned;

		private long now;

		Backlog() {
			for (int i = 0; i < CALLS; i++) {
				this.threads.execute(() -> {
					this.entered.incrementAndGet();
					this.end.acquireUninterruptibly();
				});
			}
			this.soon.until(() -> this.threads.grow(0) && this.entered.get() == HandlerThreads.EAGER_THREADS);
		}

		int threadsAfterASecondWithReturns(int calls) {
			this.returned += calls;
			this.end.release(calls);
			return threadsAfter(Duration.ofSeconds(1));
		}

		int threadsAfter(Duration time) {
			this.soon.until(() -> this.entered.get() == this.started.get() + this.returned);
			this.now += time.toNanos();
			this.threads.grow(this.now);
			return this.started.get();
		}

		@Override
		public void close() {
			this.end.release(CALLS);
		}

	}

}
