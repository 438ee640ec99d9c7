package dev.sm.internal.cache.replication;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import dev.sm.fixture.Races;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HedgeBudgetTests {

	@Test
	void theBudgetBoundsHedges() {
		HedgeBudget tenth = new HedgeBudget(0.1);
		long hedges = IntStream.range(0, 1000).filter((call) -> {
			tenth.onRequest();
			return tenth.tryAcquire();
		}).count();
		assertThat(hedges).isBetween(95L, 100L);
	}

	@Test
	@Tag("full")
	void aBudgetIsSpentOnce() {
		Races.holds("hedge budget", () -> {
			HedgeBudget budget = new HedgeBudget(1);
			budget.onRequest();
			AtomicInteger taken = new AtomicInteger();
			Runnable caller = () -> taken.addAndGet(budget.tryAcquire() ? 1 : 0);
			Races.runConcurrently(caller, caller);
			Races.require(taken.get() == 1, "spent once");
		});
	}

	@Test
	@Tag("full")
	void aBudgetThatIsLookedAtBeforeItIsTakenIsCaught() {
		Races.breaks("hedge budget, looked at first", () -> {
			AtomicInteger saved = new AtomicInteger(1);
			AtomicInteger taken = new AtomicInteger();
			Runnable caller = () -> {
				int left = saved.get();
				if (left >= 1) {
					saved.set(left - 1);
					taken.incrementAndGet();
				}
			};
			Races.runConcurrently(caller, caller);
			Races.require(taken.get() == 1, "spent once");
		});
	}

}
