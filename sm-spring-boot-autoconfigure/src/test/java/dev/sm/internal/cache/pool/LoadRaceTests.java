package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.node.KnownFences;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.race.Races;
import dev.sm.storage.Fence;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What many callers share: one load per key, one message per ownership, and the places of
 * those who wait for a node.
 */
@Tag("full")
class LoadRaceTests {

	private static final InFlightLoads.Key KEY = new InFlightLoads.Key("k", null, false);

	private static final PoolTimer driver = new PoolTimer(() -> 0);

	@BeforeAll
	static void startItsThread() {
		new InFlightLoads("p", PoolSettingsBuilder.loadWithin(Duration.ofHours(1)), driver).begin(KEY, null)
			.load()
			.loaded(null);
	}

	@AfterAll
	static void stop() {
		driver.close();
	}

	@Test
	void oneLoadsAtATimeAndEverybodyGetsSomething() {
		Races.holds("single flight", () -> {
			InFlightLoads loads = new InFlightLoads("p", PoolSettingsBuilder.loadWithin(Duration.ofHours(1)), driver);
			AtomicInteger running = new AtomicInteger();
			Runnable caller = () -> load(loads.begin(KEY, null), running);
			Races.atOnce(caller, caller);
		});
	}

	@Test
	void twoThatLookBeforeTheyBeginAreCaught() {
		Races.breaks("single flight, looked up first", () -> {
			InFlightLoads loads = new InFlightLoads("p", PoolSettingsBuilder.loadWithin(Duration.ofHours(1)), driver);
			ConcurrentHashMap<InFlightLoads.Key, Load> known = new ConcurrentHashMap<>();
			AtomicInteger running = new AtomicInteger();
			Runnable caller = () -> {
				Load other = known.get(KEY);
				Load mine = new Load(loads, KEY, 0, null);
				if (other == null) {
					known.put(KEY, mine);
				}
				load((other != null) ? new InFlightLoads.Ticket(other, false) : new InFlightLoads.Ticket(mine, true),
						running);
			};
			Races.atOnce(caller, caller);
		});
	}

	private static void load(InFlightLoads.Ticket ticket, AtomicInteger running) {
		if (ticket.isLeader()) {
			Races.require(running.incrementAndGet() == 1, "one load at a time");
			running.decrementAndGet();
			ticket.load().loaded(new byte[1]);
		}
		Races.require(ticket.load().join().length == 1, "everybody gets the value");
	}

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
			Races.atOnce(writer, writer);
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
			Races.atOnce(writer, writer);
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
			Races.atOnce(caller, caller);
			Races.require(health.inFlight() == 0, "all have left");
		});
	}

	@Test
	void placesThatAreCountedBeforeTheyAreTakenAreCaught() {
		Races.breaks("places, counted first", () -> {
			AtomicInteger inFlight = new AtomicInteger();
			Runnable caller = () -> {
				if (inFlight.get() < 1) {
					Races.require(inFlight.incrementAndGet() == 1, "one place");
					inFlight.decrementAndGet();
				}
			};
			Races.atOnce(caller, caller);
		});
	}

}
