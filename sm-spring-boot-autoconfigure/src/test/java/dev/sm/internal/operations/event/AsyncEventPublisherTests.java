package dev.sm.internal.operations.event;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import dev.sm.event.MigrationEvent;
import dev.sm.event.MigrationPhase;
import dev.sm.event.SmEvent;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(20)
class AsyncEventPublisherTests {

	@Test
	void aListenerThatHangsHoldsUpNobodyAndItsEventsAreBounded() throws Exception {
		CountDownLatch entered = new CountDownLatch(1);
		CountDownLatch released = new CountDownLatch(1);
		List<SmEvent> received = Collections.synchronizedList(new ArrayList<>());
		AsyncEventPublisher events = new AsyncEventPublisher(List.of((event) -> {
			entered.countDown();
			await(released);
			received.add(event);
		}));
		int sent = AsyncEventPublisher.MAX_WAITING + 100;
		events.publish(event(0));
		assertThat(entered.await(10, TimeUnit.SECONDS)).isTrue();
		for (int number = 1; number <= sent; number++) {
			events.publish(event(number));
		}
		released.countDown();
		Awaitility.await().until(() -> received.size() > AsyncEventPublisher.MAX_WAITING);
		events.close();
		assertThat(received).hasSize(AsyncEventPublisher.MAX_WAITING + 1).startsWith(event(0), event(1), event(2));
		events.publish(event(-1));
		assertThat(received).doesNotContain(event(-1));
	}

	@Test
	void aListenerThatFailsKeepsNothingFromTheOthers() {
		List<SmEvent> received = new CopyOnWriteArrayList<>();
		AsyncEventPublisher events = new AsyncEventPublisher(List.of((event) -> {
			throw new IllegalStateException("on purpose");
		}, received::add));
		events.publish(event(1));
		events.publish(event(2));
		events.close();
		assertThat(received).containsExactly(event(1), event(2));
	}

	private static SmEvent event(long migration) {
		return new MigrationEvent("pool", migration, MigrationPhase.RUN, false);
	}

	private static void await(CountDownLatch latch) {
		try {
			latch.await();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

}
