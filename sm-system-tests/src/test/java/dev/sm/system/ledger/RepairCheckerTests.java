package dev.sm.system.ledger;

import java.util.Collections;
import java.util.List;

import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Repair;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in the steps of operators. */
class RepairCheckerTests {

	@ParameterizedTest
	@CsvSource(textBlock = """
			SET,            CONFIRMED,       1,
			SET,            CONFIRMED,       0, lost
			SET,            CONFIRMED,       2, twice
			SET,            DECLINED,        1, refused
			SET,            OUTCOME_UNKNOWN, 0,
			SET,            OUTCOME_UNKNOWN, 1,
			SET_UNREADABLE, CONFIRMED,       1, refused
			CORRECT,        CONFIRMED,       1, not seen
			CANCEL,         CONFIRMED,       0,
			CANCEL,         CONFIRMED,       1, cancelled
			CANCEL,         DECLINED,        0, lost
			SEND_FLAKY,     CONFIRMED,       0, lost
			""")
	void oneStep(Step step, Outcome outcome, int stored, String problem) {
		assertProblem(problem, stored, List.of(), new Repair(0, 1, step, "DURABLE", 7, outcome, List.of()));
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			CONFIRMED, 7, 0,
			CONFIRMED, 7, 1, back after its removal
			CONFIRMED, 6, 0, lost
			DECLINED,  7, 0, lost
			NO_ANSWER, 7, 0,
			NO_ANSWER, 7, 1,
			""")
	void removalAfterAnUpdate(Outcome outcome, int seen, int stored, String problem) {
		assertProblem(problem, stored, List.of(), update("DURABLE"),
				new Repair(2, 3, Step.REMOVE, "DURABLE", 8, outcome, List.of(seen)));
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			DURABLE,      KILL,            0,    lost
			DURABLE,      LOSSY_FAILOVER,  0,
			DURABLE,      LOSSY_FAILOVER,  1000, lost
			WRITE_BEHIND, KILL,            1000,
			WRITE_BEHIND, KILL,            3000, lost
			WRITE_BEHIND, LOSSY_FAILOVER,  3000,
			WRITE_BEHIND, LOSSY_FAILOVER,  9000, lost
			WRITE_BEHIND, RELEASE_CHANGE,  0,    lost
			""")
	void lossBeforeAFault(String key, Fault fault, long begin, String problem) {
		assertProblem(problem, 0, List.of(new Outage(begin, begin + 5000, begin + 6000, fault)), update(key));
	}

	private static Repair update(String key) {
		return new Repair(0, 1, Step.APPEND, key, 7, Outcome.CONFIRMED, List.of());
	}

	private static void assertProblem(String problem, int stored, List<Outage> outages, Repair... repairs) {
		assertThat(new RepairChecker(List.of(repairs), outages, Collections.nCopies(stored, 7)).check())
			.hasSize((problem != null) ? 1 : 0)
			.allMatch((violation) -> violation.detail().contains(problem));
	}

}
