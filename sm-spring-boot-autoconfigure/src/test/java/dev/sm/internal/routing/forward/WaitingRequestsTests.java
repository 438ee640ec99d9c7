package dev.sm.internal.routing.forward;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.routing.RoutingChanges;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(60)
class WaitingRequestsTests {

	private static final long LONG = TimeUnit.HOURS.toNanos(1);

	@AutoClose("shutdownNow")
	private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

	@Test
	void requestsAboveTheLimitAreRefusedUntilAChangeWakesTheOthers() throws Exception {
		RoutingChanges changes = new RoutingChanges();
		WaitingRequests waiting = new WaitingRequests(changes, this.timer, 2);
		CountDownLatch woken = new CountDownLatch(2);
		assertThat(waiting.add(woken::countDown, changes.version(), LONG)).isTrue();
		assertThat(waiting.add(woken::countDown, changes.version(), LONG)).isTrue();
		assertThat(waiting.add(woken::countDown, changes.version(), LONG)).isFalse();
		assertThat(woken.getCount()).isEqualTo(2);
		changes.changed();
		woken.await();
		assertThat(waiting.add(woken::countDown, changes.version(), LONG)).isTrue();
	}

}
