package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Event.Announcement;
import dev.sm.system.ledger.Event.Command;
import dev.sm.system.ledger.Event.Completion;
import dev.sm.system.ledger.Event.Eviction;
import dev.sm.system.ledger.Event.Gap;
import dev.sm.system.ledger.Event.Outage;
import dev.sm.system.ledger.Event.Outcome;
import dev.sm.system.ledger.Event.Price;
import dev.sm.system.ledger.Event.PriceChange;
import dev.sm.system.ledger.Event.Quote;
import dev.sm.system.ledger.Event.Subscription;
import dev.sm.system.ledger.Event.Write;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Plants each kind of violation, beside the nearest history that is allowed. The amount
 * of a change is also the time at which its commit begins.
 */
class BackplaneCheckerTests {

	private static final long SENDER = 1;

	private static final long READER = 2;

	private static final long LATE = 2 * BackplaneChecker.SETTLE_MILLIS;

	private static final Write WRITE = new Write(1, "till", "a", "done");

	private final List<Event> history = new ArrayList<>();

	private final Set<Long> stored = new HashSet<>();

	@Test
	void aMessageThatComesTwice() {
		subscribe(0, LATE);
		commit(100);
		assertThat(brokenBy(heard(300, 100))).isEmpty();
		assertThat(brokenBy(heard(300, 100), heard(301, 100))).containsExactly(Guarantee.B1);
	}

	@Test
	void aMessageMayOvertakeOnlyOneWhoseCommitItOverlaps() {
		subscribe(0, LATE);
		commit(100);
		commit(105);
		commit(200);
		assertThat(brokenBy(heard(300, 105), heard(301, 100), heard(302, 200))).isEmpty();
		assertThat(brokenBy(heard(300, 100), heard(301, 200), heard(302, 105))).containsExactly(Guarantee.B1);
	}

	@Test
	void aSkippedMessageNeedsAGapInItsPlace() {
		subscribe(0, 1000);
		commit(100);
		commit(200);
		this.history.addAll(List.of(outage(Fault.PAUSE), heard(300, 200)));
		assertThat(brokenBy(new Gap(250, READER))).isEmpty();
		assertThat(brokenBy(new Gap(90, READER), new Gap(250, SENDER), new Gap(900, READER)))
			.containsExactly(Guarantee.B1);
	}

	@Test
	void theLastCommitOfAKilledSenderNeedsAGap() {
		subscribe(0, LATE);
		this.stored.add(100L);
		this.history.addAll(List.of(outage(Fault.KILL), change(100)));
		assertThat(brokenBy(new Gap(5000, READER))).isEmpty();
		assertThat(brokenBy()).containsExactly(Guarantee.B1);
	}

	@Test
	void aFailedCommitThatHasArrivedNeedsAGap() {
		subscribe(0, LATE);
		commit(100, Outcome.DECLINED, true);
		assertThat(brokenBy(new Gap(120, READER))).isEmpty();
		assertThat(brokenBy()).containsExactly(Guarantee.B1);
	}

	@Test
	void nothingIsOwedBeforeTheSubscriptionOrJustBeforeTheEnd() {
		subscribe(150, 1000);
		commit(100);
		commit(200);
		commit(900);
		assertThat(brokenBy(heard(300, 200))).isEmpty();
	}

	@Test
	void aMessageOfARollback() {
		assertThat(brokenBy(heard(300, 100))).containsExactly(Guarantee.B1);
		assertThat(brokenBy(heard(300, 100), change(100), outage(Fault.FAILOVER))).containsExactly(Guarantee.B1);
		assertThat(brokenBy(heard(300, 100), change(100), outage(Fault.LOSSY_FAILOVER))).isEmpty();
	}

	@Test
	void aMessageBeforeItsCommit() {
		commit(100);
		assertThat(brokenBy(heard(90, 100))).containsExactly(Guarantee.B1);
	}

	@Test
	void aGapWithoutACrash() {
		subscribe(0, LATE + 1);
		assertThat(brokenBy(outage(Fault.KILL), new Gap(5000, READER))).isEmpty();
		assertThat(brokenBy(outage(Fault.KILL), new Gap(LATE, READER))).containsExactly(Guarantee.B2);
		assertThat(brokenBy(outage(Fault.RELEASE_CHANGE), new Gap(100, READER))).containsExactly(Guarantee.B2);
	}

	@Test
	void aGapAfterAnOrdinaryRollback() {
		subscribe(0, LATE);
		this.history.add(new Gap(100, READER));
		assertThat(brokenBy(new Completion(101, "tea", 90, Outcome.OUTCOME_UNKNOWN, true))).isEmpty();
		assertThat(brokenBy(new Completion(101, "tea", 90, Outcome.DECLINED, true))).containsExactly(Guarantee.B2);
	}

	@Test
	void aFormerPriceAfterTheTransactionHasEnded() {
		commit(100);
		assertThat(brokenBy(formerPrice(110, 90))).isEmpty();
		assertThat(brokenBy(formerPrice(111, 90))).containsExactly(Guarantee.B3);
		assertThat(brokenBy(formerPrice(111, 90), outage(Fault.EXHAUSTED_POOL))).containsExactly(Guarantee.B3);
	}

	@Test
	void onlyASlowLoadMayKeepAFormerPriceAndOnlyBriefly() {
		commit(100);
		Price slow = new Price(0, 50, 2300);
		Price quick = new Price(0, 50, 1900);
		assertThat(brokenBy(new Quote(2400, READER, "tea", slow))).isEmpty();
		assertThat(brokenBy(new Quote(2400, READER, "tea", quick))).containsExactly(Guarantee.B3);
		assertThat(brokenBy(new Quote(4200, READER, "tea", slow))).containsExactly(Guarantee.B3);
	}

	@Test
	void anInstanceThatIsBehindMayHaveAFormerPriceForTwoSeconds() {
		commit(100);
		for (Event cause : List.of(outage(Fault.PAUSE), new Eviction(-150, 50, SENDER))) {
			assertThat(brokenBy(formerPrice(2100, 90), cause)).isEmpty();
			assertThat(brokenBy(formerPrice(3000, 90), cause)).containsExactly(Guarantee.B3);
		}
	}

	@Test
	void anEvictionThatWaitsLongForAFrozenInstance() {
		this.history.add(new Outage(0, 5000, 6000, Fault.PAUSE));
		assertThat(brokenBy(new Eviction(10, 210, SENDER), new Eviction(10, 4990, READER))).isEmpty();
		assertThat(brokenBy(new Eviction(10, 1500, SENDER))).containsExactly(Guarantee.B3);
	}

	@Test
	void aCacheThatIsSwitchedOff() {
		assertThat(brokenBy(loadsEach(2000))).isEmpty();
		assertThat(brokenBy(loadsEach(100))).containsExactly(Guarantee.B3);
	}

	@Test
	void aFormerPriceFromTheDatabaseIsNotTheFaultOfTheCache() {
		commit(100);
		assertThat(brokenBy(formerPrice(300, 200))).isEmpty();
	}

	@Test
	void anEvictionWithoutASessionMayBeLateButNotLost() {
		commit(100, Outcome.CONFIRMED, false);
		assertThat(brokenBy(formerPrice(300, 90), outage(Fault.PAUSE))).isEmpty();
		assertThat(brokenBy(formerPrice(LATE, 90), outage(Fault.PAUSE))).containsExactly(Guarantee.B3);
		assertThat(brokenBy(formerPrice(300, 90))).containsExactly(Guarantee.B3);
	}

	@Test
	void aCommandThatIsWrittenTwice() {
		assertThat(brokenBy(WRITE, WRITE)).containsExactly(Guarantee.B4);
	}

	@Test
	void notConnectedAfterAWrite() {
		assertThat(brokenBy(command(Outcome.NOT_EXECUTED, null))).isEmpty();
		assertThat(brokenBy(WRITE, command(Outcome.OUTCOME_UNKNOWN, null))).isEmpty();
		assertThat(brokenBy(WRITE, command(Outcome.NOT_EXECUTED, null))).containsExactly(Guarantee.B4);
	}

	@Test
	void aSuccessThatTheDeviceDidNotCause() {
		assertThat(brokenBy(WRITE, command(Outcome.CONFIRMED, "done"))).isEmpty();
		assertThat(brokenBy(WRITE, command(Outcome.CONFIRMED, "other"))).containsExactly(Guarantee.B4);
		assertThat(brokenBy(command(Outcome.CONFIRMED, null))).containsExactly(Guarantee.B4);
	}

	@Test
	void aCommandForAnotherDevice() {
		assertThat(brokenBy(new Write(1, "door", "a", "done"), command(Outcome.CONFIRMED, "done")))
			.containsExactly(Guarantee.B4);
	}

	private void subscribe(long since, long until) {
		this.history.add(new Subscription(since, READER));
		this.history.add(new Quote(until, READER, "rice", new Price(0, 0, 0)));
	}

	private void commit(long amount) {
		commit(amount, Outcome.CONFIRMED, true);
	}

	private void commit(long amount, Outcome outcome, boolean keptShard) {
		this.stored.add(amount);
		this.history.addAll(List.of(change(amount), new Completion(amount + 10, "tea", amount, outcome, keptShard)));
	}

	private static PriceChange change(long amount) {
		return new PriceChange(amount, SENDER, "tea", amount);
	}

	private static Announcement heard(long time, long amount) {
		return new Announcement(time, READER, "tea", amount);
	}

	private static Quote formerPrice(long time, long loaded) {
		return new Quote(time, READER, "tea", new Price(0, loaded, loaded));
	}

	private static Event[] loadsEach(long millis) {
		return LongStream.iterate(0, (time) -> time + millis)
			.limit(5)
			.mapToObj((time) -> new Quote(time, READER, Prices.UNCHANGED, new Price(0, time, time + 30)))
			.toArray(Event[]::new);
	}

	private static Outage outage(Fault fault) {
		return new Outage(50, 400, 500, fault);
	}

	private static Command command(Outcome outcome, String answer) {
		return new Command(2, "till", "a", outcome, answer);
	}

	private List<Guarantee> brokenBy(Event... further) {
		List<Event> events = new ArrayList<>(this.history);
		events.addAll(List.of(further));
		events.sort(Comparator.comparingLong(Event::begin));
		return new BackplaneChecker(events, this.stored).check().stream().map(Violation::guarantee).toList();
	}

}
