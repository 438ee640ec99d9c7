package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.fixture.Races;
import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.node.KnownFences;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.storage.Fence;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What many callers share: one message per ownership, and the places of those who wait
 * for a node.
 */
@Tag("nightly")
class LoadRaceTests {

	@Test
	void aNodeIsNotifiedOnceOfAnOwnershipAndBeforeAnybodyGoesOn() {
		Races.holds("raised fences", () -> {
			KnownFences fences = new KnownFences();
			AtomicInteger reported = new AtomicInteger();
			Runnable writer = () -> {
				CompletableFuture<Boolean> answer = fences.ensure(new Fence("s", 7), (fence) -> {
					reported.incrementAndGet();
					return CompletableFuture.completedFuture(true);
				});
				if (answer != null) {
					answer.join();
				}
				Races.require(reported.get() == 1, "told once, and before");
			};
			Races.runConcurrently(writer, writer);
		});
	}

	@Test
	void oneThatGoesOnBeforeTheNodeHasRespondedIsCaught() {
		Races.breaks("raised fences, noted first", () -> {
			ConcurrentHashMap<String, Long> noted = new ConcurrentHashMap<>();
			AtomicInteger reported = new AtomicInteger();
			Runnable writer = () -> {
				if (noted.putIfAbsent("s", 7L) == null) {
					reported.incrementAndGet();
				}
				Races.require(reported.get() == 1, "told once, and before");
			};
			Races.runConcurrently(writer, writer);
		});
	}

	@Test
	void noMoreWaitForANodeThanMay() {
		HealthSettings settings = new HealthSettings(5, Duration.ofMillis(200), Duration.ofSeconds(5), 1);
		Races.holds("places", () -> {
			NodeBulkhead health = new NodeBulkhead(settings, 1_000_000_000, () -> 0);
			AtomicInteger waiting = new AtomicInteger();
			Runnable caller = () -> {
				if (health.tryAcquirePermission()) {
					Races.require(waiting.incrementAndGet() == 1, "one place");
					waiting.decrementAndGet();
					health.releasePermission();
				}
			};
			Races.runConcurrently(caller, caller);
			Races.require(health.tryAcquirePermission(), "all have left");
			Races.require(!health.tryAcquirePermission(), "still one place");
		});
	}

	@Test
	void checkThenIncrementRaceOnPermitsIsDetected() {
		Races.breaks("places, counted first", () -> {
			AtomicInteger inFlight = new AtomicInteger();
			Runnable caller = () -> {
				if (inFlight.get() < 1) {
					Races.require(inFlight.incrementAndGet() == 1, "one place");
					inFlight.decrementAndGet();
				}
			};
			Races.runConcurrently(caller, caller);
		});
	}

}
