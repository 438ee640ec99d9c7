package dev.sm.system.ledger;

import java.util.List;
import java.util.Map;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.CounterChecker.JobCommit;
import dev.sm.system.ledger.Counters.Change;
import dev.sm.system.ledger.Counters.Counter;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Setback;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in the history of one counter. */
class CounterCheckerTests {

	private static final Change SLOW_CHANGE = new Change(100, 200, "3", 7);

	private static final Outage LOSS = new Outage(10, 20, 30, Fault.LOSSY_FAILOVER);

	@Test
	void changeThatCommitsAfterTheNextOwnerHasBegun() {
		assertThat(brokenBy(new JobCommit("3", 8, 150))).containsExactly(Guarantee.O2);
	}

	@Test
	void slowChangePassesIfItsShardHadNoNextOwnerMeanwhile() {
		assertThat(brokenBy(new JobCommit("3", 7, 150))).isEmpty();
		assertThat(brokenBy(new JobCommit("4", 8, 150))).isEmpty();
		assertThat(brokenBy(new JobCommit("3", 8, 250))).isEmpty();
	}

	@Test
	void onlyALossyFailoverMaySetACounterBack() {
		JobCommit unrelated = new JobCommit("4", 1, 0);
		assertThat(brokenBy(unrelated, LOSS, new Setback(15, 40, "key", 5, 4))).isEmpty();
		assertThat(brokenBy(unrelated, LOSS, new Setback(25, 40, "key", 5, 4))).containsExactly(Guarantee.S1);
	}

	private static List<Guarantee> brokenBy(JobCommit commit, Event... history) {
		return new CounterChecker(List.of(history), Map.of("key", new Counter(1, List.of(SLOW_CHANGE))),
				List.of(commit))
			.check()
			.stream()
			.map(Violation::guarantee)
			.toList();
	}

}
