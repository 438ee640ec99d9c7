package dev.sm.system.ledger;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

import dev.sm.system.ledger.Account.Entry;
import dev.sm.system.ledger.Account.Kind;
import dev.sm.system.ledger.Account.Version;
import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Answer;
import dev.sm.system.ledger.Event.Call;
import dev.sm.system.ledger.Event.Execution;
import dev.sm.system.ledger.Event.Failure;
import dev.sm.system.ledger.Event.Firing;
import dev.sm.system.ledger.Event.Message;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Receipt;
import dev.sm.system.ledger.Event.Run;
import dev.sm.system.ledger.Event.Use;
import dev.sm.system.ledger.Operation.Action;
import dev.sm.system.ledger.Operation.Channel;
import dev.sm.system.ledger.Operation.Commit;
import dev.sm.system.ledger.Operation.Route;
import dev.sm.system.ledger.Tables.Audit;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Plants each kind of violation in a short history of one account. */
class CheckerTests {

	private static final String KEY = "ada";

	private static final Version EMPTY = Account.orEmpty(null).version();

	private static final Version NOT_STORED = new Version(1, 42);

	private final List<Event> history = new ArrayList<>();

	private final List<String> postings = new ArrayList<>();

	private final List<Audit> audits = new ArrayList<>();

	private Account stored = Account.orEmpty(null);

	private boolean lossReported = true;

	private int now;

	@Test
	void aCorrectHistoryPasses() {
		store(Kind.RECEIVED, pay(Channel.BATCHED).operation());
		receive(pay(Channel.AT_LEAST_ONCE), "first owner");
		store(Kind.FIRED, change(Kind.SCHEDULED));
		change(Kind.NOT_CANCELLED);
		assertBroken();
	}

	@Test
	void aViolationIsExplainedWithItsGuaranteeAndTheHistoryOfItsAccount() {
		this.history.add(new Firing(0, "bob", 0, "t0", Duration.ZERO, 1));
		call(Action.PAY, Outcome.CONFIRMED, NOT_STORED);
		assertThat(checker().explain(checker().check().get(0))).contains("S5 (an answer", "Execution[")
			.doesNotContain("bob");
	}

	@Test
	void aSlowRecovery() {
		this.history.add(new Outage(0, 1000, 31_001, Fault.SWITCHOVER));
		assertBroken(Guarantee.O3);
	}

	@Test
	void aCallThatARollingRestartBreaks() {
		outage(Fault.RELEASE_CHANGE);
		call(Action.PAY, Outcome.OUTCOME_UNKNOWN, null);
		assertBroken(Guarantee.O5);
	}

	@Test
	void aCallThatLongWorkBreaks() {
		outage(Fault.LONG_WORK);
		call(Action.PAY, Outcome.OUTCOME_UNKNOWN, null);
		assertBroken(Guarantee.O5);
	}

	@Test
	void aVisitThatASlowDatabaseLoses() {
		outage(Fault.SLOW_DATABASE);
		call(Action.VISIT, Outcome.CONFIRMED, NOT_STORED);
		assertBroken(Guarantee.S2);
	}

	@Test
	void aCallThatRanThoughItWasNotExecuted() {
		call(Action.PAY, Outcome.NOT_EXECUTED, null);
		assertBroken(Guarantee.R3);
	}

	@Test
	void aCallThatRanTwice() {
		this.history.add(new Execution(0, change(Kind.PAID).id(), KEY, "apply", "next owner"));
		assertBroken(Guarantee.R3);
	}

	@Test
	void aLiveObjectUnderTwoOwnerships() {
		use("first owner", 1, 2);
		use("next owner", 3, 4);
		assertBroken(Guarantee.S7);
	}

	@Test
	void aLiveObjectThatIsUsedAfterItsClose() {
		use(null, 1, 2);
		use("first owner", 3, 4);
		assertBroken(Guarantee.S7);
	}

	@Test
	void actionsThatOverlap() {
		use("first owner", 1, 4);
		use("first owner", 2, 3);
		assertBroken(Guarantee.S7);
	}

	@Test
	void aStaleRead() {
		change(Kind.PAID);
		call(Action.READ, Outcome.CONFIRMED, EMPTY);
		assertBroken(Guarantee.S1);
	}

	@Test
	void aRollbackThatIsStored() {
		store(Kind.PAID, call(Action.PAY, Commit.ROLLBACK, Channel.NONE, new Answer(Outcome.DECLINED, null, null)));
		assertBroken(Guarantee.S1);
	}

	@Test
	void aRowWithoutItsEntry() {
		this.postings.add("PAID 2");
		assertBroken(Guarantee.S1);
	}

	@Test
	void aLostPaymentIsExcusedOnlyUntilTwoSecondsAfterTheFailover() {
		outage(Fault.LOSSY_FAILOVER);
		this.now = 2900;
		call(Action.PAY, Outcome.CONFIRMED, NOT_STORED);
		assertBroken();
		this.now = 3000;
		call(Action.PAY, Outcome.CONFIRMED, NOT_STORED);
		assertBroken(Guarantee.S6);
	}

	@Test
	void aVisitThatARollingRestartLoses() {
		outage(Fault.RELEASE_CHANGE);
		call(Action.VISIT, Outcome.CONFIRMED, NOT_STORED);
		assertBroken(Guarantee.S2);
	}

	@Test
	void aLateFlushIsExcusedOnlyShortlyBeforeALossyFailover() {
		this.history.add(new Outage(10_000, 11_000, 11_000, Fault.LOSSY_FAILOVER));
		this.now = 5000;
		call(Action.VISIT, Outcome.CONFIRMED, NOT_STORED);
		assertBroken();
		this.now = 1000;
		call(Action.VISIT, Outcome.CONFIRMED, NOT_STORED);
		assertBroken(Guarantee.S2);
	}

	@Test
	void aKillMayLoseAVisitButNotInSilence() {
		outage(Fault.KILL);
		call(Action.VISIT, Outcome.CONFIRMED, NOT_STORED);
		assertBroken();
		this.lossReported = false;
		assertBroken(Guarantee.S3);
	}

	@Test
	void aStaleListener() {
		this.history.add(new Receipt(0, "id", KEY, pay(Channel.AT_LEAST_ONCE), EMPTY, "first owner"));
		assertBroken(Guarantee.S5);
	}

	@Test
	void aLostMessage() {
		pay(Channel.TRANSACTIONAL);
		assertBroken(Guarantee.M1);
	}

	@Test
	void aMessageOfAChangeThatHasFailed() {
		receive(new Message(0, call(Action.PAY, Outcome.FAILED, null), NOT_STORED), "first owner");
		assertBroken(Guarantee.M1);
	}

	@Test
	void aMessageThatCommitsTwice() {
		Operation payment = pay(Channel.TRANSACTIONAL).operation();
		store(Kind.RECEIVED, payment);
		store(Kind.RECEIVED, payment);
		assertBroken(Guarantee.M2);
	}

	@Test
	void aMessageThatOvertakesAnother() {
		Operation first = pay(Channel.BATCHED).operation();
		store(Kind.RECEIVED, pay(Channel.BATCHED).operation());
		store(Kind.RECEIVED, first);
		assertBroken(Guarantee.M3);
	}

	@Test
	void onlyAnotherOwnerMayRepeatAMail() {
		Message mail = pay(Channel.AT_LEAST_ONCE);
		receive(mail, "first owner");
		receive(mail, "next owner");
		assertBroken();
		this.now += 5000;
		receive(mail, "next owner");
		assertBroken(Guarantee.M9);
	}

	@Test
	void aRepeatWithoutBackoff() {
		Message transfer = pay(Channel.TRANSACTIONAL);
		receive(transfer, "first owner");
		receive(transfer, "first owner");
		store(Kind.RECEIVED, transfer.operation());
		assertBroken(Guarantee.M9);
	}

	@Test
	void aCancelledTimerThatFires() {
		Operation timer = change(Kind.SCHEDULED);
		change(Kind.CANCELLED);
		store(Kind.FIRED, timer);
		assertBroken(Guarantee.M4);
	}

	@Test
	void aReplacedTimerThatFiresInPlaceOfTheNewOne() {
		Operation timer = change(Kind.SCHEDULED);
		change(Kind.SCHEDULED);
		store(Kind.FIRED, timer);
		assertBroken(Guarantee.M4, Guarantee.M5);
	}

	@Test
	void aTimerThatCommitsTwice() {
		Operation timer = change(Kind.SCHEDULED);
		store(Kind.FIRED, timer);
		store(Kind.FIRED, timer);
		assertBroken(Guarantee.M4);
	}

	@Test
	void aTimerUnderAnotherName() {
		this.history.add(new Firing(0, KEY, 0, "t1", Duration.ZERO, 1));
		assertBroken(Guarantee.M5);
	}

	@Test
	void anEarlyTimer() {
		this.history.add(new Firing(0, KEY, 0, "t0", Duration.ofMillis(-1), 1));
		assertBroken(Guarantee.M5);
	}

	@Test
	void twoRunsOfTheJobWithOneNumber() {
		this.audits.addAll(List.of(new Audit("0", 7, 1), new Audit("0", 7, 2)));
		assertBroken(Guarantee.J1);
	}

	@Test
	void twoRunsOfTheJobForOneDueTime() {
		this.history.addAll(List.of(new Run(0, "due at noon"), new Run(1, "due at noon")));
		assertBroken(Guarantee.J5);
		assertThat(checker().explain(checker().check().get(0))).containsSubsequence("The history", "Run[");
	}

	@Test
	void aFailureThatIsRetriedImmediately() {
		Message mail = pay(Channel.AT_LEAST_ONCE);
		this.history.add(new Failure(this.now, "id", KEY, "first owner"));
		receive(mail, "first owner");
		assertBroken(Guarantee.M6);
	}

	private Message pay(Channel channel) {
		Operation payment = call(Action.PAY, Commit.GROUP, channel, new Answer(Outcome.NO_ANSWER, null, null));
		store(Kind.PAID, payment);
		return new Message(this.now, payment, this.stored.version());
	}

	private Operation change(Kind kind) {
		this.stored = this.stored.with(new Entry(kind, this.now + 2));
		return call(Action.PAY, Outcome.CONFIRMED, this.stored.version());
	}

	private Operation call(Action action, Outcome outcome, Version seen) {
		return call(action, Commit.GROUP, Channel.NONE, new Answer(outcome, seen, null));
	}

	/**
	 * The time of a call is also its id. It is even, so all calls mean the same timer.
	 */
	private Operation call(Action action, Commit commit, Channel channel, Answer answer) {
		this.now += 2;
		Operation operation = new Operation(this.now, KEY, action, Route.DIRECT, commit, channel, KEY, false);
		this.history.add(new Call(this.now, this.now + 1, operation.id(), operation, answer));
		this.history.add(new Execution(this.now, operation.id(), KEY, "apply", "first owner"));
		return operation;
	}

	private void store(Kind kind, Operation operation) {
		Entry entry = new Entry(kind, operation.id());
		this.stored = this.stored.with(entry);
		if (kind.ofListener()) {
			this.postings.add(entry.toString());
		}
	}

	private void receive(Message message, String ownership) {
		this.history.add(new Receipt(this.now, "id", KEY, message, this.stored.version(), ownership));
	}

	private void use(String ownership, int entered, int left) {
		this.history.add(new Use(0, KEY, new UUID(0, 0), true, ownership, entered, left));
	}

	private void outage(Fault fault) {
		this.history.add(new Outage(0, 1000, 1000, fault));
	}

	private Checker checker() {
		return new Checker(this.history,
				new Tables(Map.of(KEY, this.stored), Map.of(), Map.of(KEY, this.postings), this.audits),
				this.lossReported);
	}

	private void assertBroken(Guarantee... guarantees) {
		assertThat(checker().check()).extracting(Violation::guarantee).containsExactly(guarantees);
	}

}
