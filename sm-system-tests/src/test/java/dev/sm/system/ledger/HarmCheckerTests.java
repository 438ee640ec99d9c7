package dev.sm.system.ledger;

import java.util.List;
import java.util.UUID;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Attempt;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Probe;
import dev.sm.system.ledger.Event.Repair;
import dev.sm.system.ledger.Event.Use;
import dev.sm.system.ledger.Probes.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of harm in a short history, with and without a cause. */
class HarmCheckerTests {

	private static final Use ACTION = new Use(11_000, "ada", new UUID(0, 1), true, "epoch 1", 1, 2);

	private static final Use CLOSE = new Use(12_000, "ada", new UUID(0, 1), true, null, 3, 4);

	private static final Use AT_SAME_OWNER = new Use(13_000, "ada", new UUID(0, 2), true, "epoch 1", 1, 2);

	private static final Use AT_NEXT_OWNER = new Use(13_000, "ada", new UUID(0, 2), true, "epoch 2", 1, 2);

	@Test
	void servedProbesAndAttemptsThatRanPass() {
		assertThat(brokenBy(new Probe(0, Fault.LONG_WORK, Kind.CALL, "0", true), new Attempt(0, "a", "ada", 1),
				new Attempt(1, "a", "ada", 2)))
			.isEmpty();
	}

	@Test
	void aTimerThatWaitsForAMove() {
		assertThat(brokenBy(new Probe(0, Fault.LONG_WORK, Kind.TIMER, "0", false))).containsExactly(Guarantee.O9);
	}

	@Test
	void aMessageThatWaitsForAnotherInbox() {
		assertThat(brokenBy(new Probe(0, Fault.HANGING_LISTENERS, Kind.TRANSACTIONAL, "0", false)))
			.containsExactly(Guarantee.BULKHEAD);
	}

	@Test
	void anAttemptThatNeverRan() {
		assertThat(brokenBy(new Attempt(0, "a", "ada", 1), new Attempt(1, "b", "ada", 2)))
			.containsExactly(Guarantee.ATTEMPT);
	}

	@ParameterizedTest
	@EnumSource(names = { "EXHAUSTED_POOL", "SLOW_DATABASE", "READ_ONLY", "BROKEN_CONNECTIONS", "PAUSE" })
	void aCloseThoughTheShardAndTheDatabaseStay(Fault fault) {
		assertThat(brokenBy(outage(fault), ACTION, CLOSE, AT_SAME_OWNER)).containsExactly(Guarantee.CLOSE);
	}

	@ParameterizedTest
	@EnumSource(names = { "EXHAUSTED_POOL", "SLOW_DATABASE", "HANGING_LISTENERS" })
	void aShardThatIsLostInASlowdown(Fault fault) {
		assertThat(brokenBy(outage(fault), ACTION, CLOSE, AT_NEXT_OWNER)).containsExactly(Guarantee.CLOSE);
	}

	@Test
	void aCloseLongAfterAFailover() {
		assertThat(brokenBy(new Outage(0, 1000, 2000, Fault.FAILOVER), ACTION, CLOSE, AT_SAME_OWNER))
			.containsExactly(Guarantee.CLOSE);
	}

	@Test
	void closesWithAReasonPass() {
		Repair reload = new Repair(10_000, 11_500, Step.CORRECT, "DURABLE", 1, Outcome.CONFIRMED, List.of(1));
		assertThat(brokenBy(reload, ACTION, CLOSE, AT_SAME_OWNER)).isEmpty();
		assertThat(brokenBy(outage(Fault.FAILOVER), ACTION, CLOSE, AT_SAME_OWNER)).isEmpty();
		assertThat(brokenBy(outage(Fault.LONG_WORK), ACTION, CLOSE, AT_NEXT_OWNER)).isEmpty();
		assertThat(brokenBy(ACTION, CLOSE)).as("the final shutdown").isEmpty();
	}

	private static Outage outage(Fault fault) {
		return new Outage(10_000, 15_000, 16_000, fault);
	}

	private static List<Guarantee> brokenBy(Event... history) {
		return new HarmChecker(List.of(history)).check().stream().map(Violation::guarantee).toList();
	}

}
