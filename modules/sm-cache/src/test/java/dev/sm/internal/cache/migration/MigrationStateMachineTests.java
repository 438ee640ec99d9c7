package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.Compare;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.migration.ControllerAction.Commit;
import dev.sm.internal.cache.migration.ControllerAction.Job;
import dev.sm.internal.cache.migration.ControllerAction.Kind;
import dev.sm.internal.cache.migration.ControllerAction.StopCopying;
import dev.sm.internal.cache.topology.PoolNames;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static dev.sm.internal.cache.migration.TestPhases.BEFORE;
import static dev.sm.internal.cache.migration.TestPhases.active;
import static dev.sm.internal.cache.migration.TestPhases.automatic;
import static dev.sm.internal.cache.migration.TestPhases.passive;
import static org.assertj.core.api.Assertions.assertThat;

/** When the controller of a pool starts a job, and when it writes the next phase. */
class MigrationStateMachineTests {

	private static final PoolNames NAMES = PoolNames.of("/sm", "p");

	private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(30);

	private static final Duration REJOIN_TIME = Duration.ofSeconds(10);

	private static final Phase AWARE = active(MigrationPhase.AWARE);

	private final MigrationStateMachine machine = new MigrationStateMachine(NAMES, "me", CONFIRMATION_TIMEOUT.toNanos(),
			REJOIN_TIME.toNanos());

	private final Map<String, Confirmation> confirmations = new HashMap<>();

	private long now = Duration.ofHours(1).toNanos();

	private long revision;

	private Entry controller;

	private Phase phase;

	private long phaseRevision;

	@BeforeEach
	void becomeController() {
		on(new ControllerEvent.Began("session"));
		elect("session");
	}

	@Test
	void instanceTriesToBecomeControllerIfThereIsNone() {
		this.controller = null;
		Transaction claim = transactionIn(store(AWARE));
		assertThat(claim.compares()).containsExactly(new Compare(NAMES.controller(), 0));
		assertThat(claim.operations()).containsExactly(new Operation.Put(NAMES.controller(), "me", "session"));
	}

	@Test
	void instanceThatIsNotElectedStartsNoJob() {
		elect("another session");
		assertThat(store(AWARE)).isEmpty();
	}

	/** Otherwise it would overwrite an abort, or the work of its successor. */
	@Test
	void nextStepIsWrittenOnlyIfThePhaseAndTheControllerAreUnchanged() {
		Job purge = jobIn(store(active(MigrationPhase.PURGE)));
		confirm("a", BEFORE);
		assertThat(transactionIn(finish(purge)).compares()).containsExactlyInAnyOrder(
				new Compare(NAMES.phase(), this.phaseRevision),
				new Compare(NAMES.controller(), this.controller.revision()));
	}

	@ParameterizedTest
	@CsvSource({ "PURGE, AWARE", "AWARE, RUN", "SETTLE, RUN", "CLOSED, NEW", "NEW, STABLE", "CANCEL, STABLE" })
	void stepEndsWhenItsJobIsDone(MigrationPhase step, MigrationPhase next) {
		Job job = jobIn(store(active(step)));
		assertThat(pass(CONFIRMATION_TIMEOUT)).isEmpty();
		assertThat(phaseIn(finish(job)).step()).isEqualTo(next);
	}

	@Test
	void leftoversAreSweptOnceAfterAMigration() {
		Job sweep = jobIn(store(active(MigrationPhase.NEW).finished()));
		assertThat(sweep.kind()).isEqualTo(Kind.SWEEP);
		assertThat(jobIn(store(phaseIn(finish(sweep)))).kind()).isEqualTo(Kind.RECORDS);
	}

	@Test
	void recordsOfAStablePoolAreRefreshedAtIntervals() {
		assertThat(finish(jobIn(store(BEFORE)))).isEmpty();
		assertThat(jobIn(wakeUp()).kind()).isEqualTo(Kind.RECORDS);
	}

	@Test
	void keysDoNotMoveUntilEveryInstanceHasConfirmed() {
		confirm("a", BEFORE);
		confirm("b", BEFORE);
		assertThat(store(AWARE)).isEmpty();
		assertThat(confirm("a", AWARE)).isEmpty();
		assertThat(confirm("b", AWARE)).containsExactly(new Job(Kind.OPEN, AWARE, Set.of("a", "b")));
	}

	@Test
	void instanceThatDoesNotConfirmInTimeLosesItsConnections() {
		confirm("paused", BEFORE);
		pass(CONFIRMATION_TIMEOUT);
		store(AWARE);
		assertThat(this.machine.wakeUpAtNanos()).hasValue(this.now + CONFIRMATION_TIMEOUT.toNanos());
		pass(CONFIRMATION_TIMEOUT.minusNanos(1));
		assertThat(confirm("slow", AWARE)).isEmpty();
		assertThat(wakeUp()).containsExactly(new Job(Kind.OPEN, AWARE, Set.of("slow")));
	}

	@Test
	void migrationDoesNotFinishWhileAnInstanceUsesTheOldNodes() {
		Phase switched = active(MigrationPhase.NEW);
		confirm("a", AWARE);
		assertThat(store(switched)).isEmpty();
		assertThat(jobIn(confirm("a", switched)).kind()).isEqualTo(Kind.FINISH);
	}

	@Test
	void controllerThatHadLostItsSessionGivesTheOthersTimeToRejoin() {
		on(new ControllerEvent.Ended());
		pass(REJOIN_TIME);
		on(new ControllerEvent.Began("next session"));
		elect("next session");
		assertThat(store(AWARE)).isEmpty();
		assertThat(pass(REJOIN_TIME.minusNanos(1))).isEmpty();
		assertThat(jobIn(wakeUp()).kind()).isEqualTo(Kind.OPEN);
		assertThat(this.machine.wakeUpAtNanos()).isEmpty();
	}

	@Test
	void automaticMigrationClosesTheOldNodesOnceAllKeysAreCopied() {
		Job copy = startCopying(automatic(MigrationPhase.RUN));
		assertThat(phaseIn(finish(copy))).isEqualTo(automatic(MigrationPhase.CLOSED));
	}

	@Test
	void manualMigrationKeepsRunningAfterAllKeysAreCopied() {
		assertThat(finish(startCopying(active(MigrationPhase.RUN)))).isEmpty();
		assertOnlyRefreshesRecords();
	}

	@Test
	void passiveMigrationCopiesNothing() {
		assertThat(finish(jobIn(store(passive(MigrationPhase.RUN))))).isEmpty();
		assertOnlyRefreshesRecords();
	}

	@Test
	void keysAreCopiedBackIfTheMigrationIsAbortedAfterCopying() {
		Phase running = active(MigrationPhase.RUN);
		finish(startCopying(running));
		Job copy = startCopying(running.reverse().at(MigrationPhase.RUN));
		assertThat(copy.phase().to()).isEqualTo(running.from());
	}

	/** The copying may have failed because a node has lost its record. */
	@Test
	void nodeRecordsAreRewrittenAfterTheCopyJobFails() {
		Job copy = startCopying(automatic(MigrationPhase.RUN));
		assertThat(on(new ControllerEvent.Failed(copy))).isEmpty();
		assertThat(confirm("a", AWARE)).isEmpty();
		assertThat(jobIn(wakeUp()).kind()).isEqualTo(Kind.RUN);
	}

	@Test
	void stepIsRetriedIfItsCommitDoesNotChangeThePhase() {
		Job open = jobIn(store(AWARE));
		finish(open);
		assertThat(pass(CONFIRMATION_TIMEOUT)).isEmpty();
		assertThat(this.machine.wakeUpAtNanos()).isEmpty();
		assertThat(on(new ControllerEvent.CommitEnded())).isEmpty();
		assertThat(wakeUp()).containsExactly(open);
	}

	@Test
	void abortStopsTheCopyJobAndIgnoresItsResult() {
		Phase running = automatic(MigrationPhase.RUN);
		Job copy = startCopying(running);
		assertThat(store(running.reverse())).containsExactly(new StopCopying(),
				new Job(Kind.SETTLE, running.reverse(), Set.of()));
		assertThat(finish(copy)).isEmpty();
	}

	@Test
	void controllerThatLosesItsSessionStopsCopying() {
		Job copy = startCopying(automatic(MigrationPhase.RUN));
		assertThat(on(new ControllerEvent.Ended())).containsExactly(new StopCopying());
		assertThat(finish(copy)).isEmpty();
	}

	@Test
	void resultOfAJobFromAnEarlierTermIsIgnoredEvenIfAnEqualJobIsRunning() {
		Job earlier = jobIn(store(AWARE));
		Job current = jobIn(elect("session"));
		assertThat(finish(earlier)).isEmpty();
		assertThat(on(new ControllerEvent.Failed(earlier))).isEmpty();
		assertThat(this.machine.isRunning(earlier)).isFalse();
		assertThat(this.machine.isRunning(current)).isTrue();
	}

	private Job startCopying(Phase running) {
		Job records = jobIn(store(running));
		assertThat(records.kind()).isEqualTo(Kind.RUN);
		Job copy = jobIn(finish(records));
		assertThat(copy.kind()).isEqualTo(Kind.COPY);
		return copy;
	}

	private void assertOnlyRefreshesRecords() {
		Job records = jobIn(wakeUp());
		assertThat(records.kind()).isEqualTo(Kind.RUN);
		assertThat(finish(records)).isEmpty();
	}

	private List<ControllerAction> elect(String session) {
		this.controller = new Entry(NAMES.controller(), "name", ++this.revision, session);
		return showStore();
	}

	private List<ControllerAction> store(Phase next) {
		this.phase = next;
		this.phaseRevision = ++this.revision;
		return showStore();
	}

	private List<ControllerAction> confirm(String instance, Phase confirmed) {
		Phase.View view = confirmed.view();
		this.confirmations.put(instance, new Confirmation(view.migrationId(), view.isMigrating(), instance));
		this.revision++;
		return showStore();
	}

	private List<ControllerAction> showStore() {
		return on(new ControllerEvent.Seen(this.revision, this.phase, this.phaseRevision, "", this.controller,
				Map.copyOf(this.confirmations)));
	}

	private List<ControllerAction> finish(Job job) {
		return on(new ControllerEvent.Done(job));
	}

	private List<ControllerAction> pass(Duration duration) {
		this.now += duration.toNanos();
		return on(new ControllerEvent.Tick());
	}

	/** Lets the time pass for which the state machine has asked to wait. */
	private List<ControllerAction> wakeUp() {
		Duration wait = Duration.ofNanos(this.machine.wakeUpAtNanos().orElseThrow() - this.now);
		assertThat(wait).isPositive().isLessThanOrEqualTo(CONFIRMATION_TIMEOUT);
		return pass(wait);
	}

	private List<ControllerAction> on(ControllerEvent event) {
		return this.machine.on(event, this.now);
	}

	private static Job jobIn(List<ControllerAction> actions) {
		assertThat(actions).hasExactlyElementsOfTypes(Job.class);
		return (Job) actions.get(0);
	}

	private static Transaction transactionIn(List<ControllerAction> actions) {
		assertThat(actions).hasExactlyElementsOfTypes(Commit.class);
		return ((Commit) actions.get(0)).transaction();
	}

	private static Phase phaseIn(List<ControllerAction> actions) {
		return PhaseDocument.parse(((Operation.Put) transactionIn(actions).operations().get(0)).value());
	}

}
