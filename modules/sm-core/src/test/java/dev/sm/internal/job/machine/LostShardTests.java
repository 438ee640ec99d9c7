package dev.sm.internal.job.machine;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.job.machine.Run.Interruption;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** What keeps two runs for one shard apart when its owner loses it. */
class LostShardTests extends ScriptedJobs {

	private static final Duration LEASE = ofSeconds(65);

	private static final Duration MARGIN_FOR_DRIFT = ofMillis(1500);

	private final Ownership shard = newOwner();

	private final Instance owner = this.shard.instance;

	private final Run run = expectRun();

	@Test
	void shortRunIsInterruptedOnShardLossAndRetriedByTheNextOwner() {
		this.shard.lose();
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
		complete(this.run);
		pass(MOMENT);
		newOwner();
		assertThat(expectRun()).returns(this.run.due(), Run::due).returns(2, Run::attempt);
	}

	@Test
	void shortRunThatReturnsAfterAnUndetectedShardLossIsRetried() {
		this.shard.expireUnnoticed();
		complete(this.run);
		pass(MOMENT);
		newOwner();
		assertThat(expectRun().due()).isEqualTo(this.run.due());
	}

	@Test
	void noRunStartsAfterAnUndetectedShardLoss() {
		complete(this.run);
		this.shard.expireUnnoticed();
		expectNoRunFor(PERIOD.multipliedBy(2));
	}

	@Test
	void queuedRunDoesNotStartAfterAnUndetectedShardLoss() {
		Ownership queued = this.owner.own("b");
		pass(MOMENT);
		queued.expireUnnoticed();
		complete(this.run);
		expectNoRunFor(PERIOD.dividedBy(2));
	}

	@Test
	void nextOwnerWaitsForALongRunThatRenewsItsLeaseAndDoesNotRepeatIt() {
		loseShardInALongRun();
		this.owner.tell((machine) -> machine.drop(this.shard));
		newOwner();
		expectNoRunFor(LEASE.multipliedBy(2));
		assertThat(interruptionOf(this.run)).isNull();
		complete(this.run);
		expectRunAfter(PERIOD);
	}

	@Test
	void disconnectedOwnerInterruptsItsRunBeforeTheNextOwnerRetriesIt() {
		loseShardInALongRun();
		this.owner.canWrite = false;
		newOwner();
		expectNoRunFor(LEASE.minusMillis(1));
		assertThat(interruptionOf(this.run)).isNull();
		expectNoRunFor(ofMillis(1));
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
		assertThat(expectRunAfter(MARGIN_FOR_DRIFT).due()).isEqualTo(this.run.due());
	}

	@Test
	void leaseIsMeasuredFromTheRenewalRequestAndNotFromTheResponse() {
		pass(LEASE);
		Duration latency = ofSeconds(3);
		this.owner.writeLatency = latency;
		this.shard.lose();
		pass(latency);
		this.owner.canWrite = false;
		pass(LEASE.minus(latency));
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
	}

	/** The next owner may have read the progress before the lease arrived. */
	@Test
	void leaseThatIsStoredOnlyAfterTheLossDoesNotProtectTheRun() {
		this.owner.canWrite = false;
		pass(LONG_RUN);
		this.shard.expireUnnoticed();
		this.owner.canWrite = true;
		pass(ofSeconds(1));
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
	}

	@Test
	void nextOwnerThatCannotSeeTheRenewalsDoesNotAssumeThatTheLeaseHasExpired() {
		loseShardInALongRun();
		Instance next = newOwner().instance;
		pass(MOMENT);
		next.seesChanges = false;
		expectNoRunFor(LEASE.multipliedBy(2));
	}

	@Test
	void nextOwnerWaitsForALeaseThatHasVanishedFromTheStore() {
		pass(LONG_RUN);
		this.owner.crash();
		newOwner();
		pass(MOMENT);
		deleteStored("log");
		expectNoRunFor(LEASE);
	}

	@Test
	void nextOwnerStopsWaitingForALeaseOnlyIfTheLeaseHolderHasCrashed() {
		pass(LONG_RUN);
		this.owner.crash();
		Instance next = newOwner().instance;
		next.tell((machine) -> machine.setCrashedSessions(Set.of("another")));
		expectNoRunFor(LEASE.dividedBy(2));
		next.tell((machine) -> machine.setCrashedSessions(Set.of(this.owner.session)));
		expectRun();
	}

	@Test
	void longRunIsInterruptedOnceALaterOwnerHasTakenTheJobOver() {
		loseShardInALongRun();
		this.owner.canWrite = false;
		deleteStored("log");
		newOwner();
		expectRun();
		this.owner.tell(JobStateMachine::checkRuns);
		pass(MOMENT);
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
	}

	@Test
	void longRunThatThrowsAfterShardLossIsRetriedEvenIfRetriesIsZero() {
		loseShardInALongRun();
		newOwner();
		throwFrom(this.run);
		assertThat(expectRun().due()).isEqualTo(this.run.due());
	}

	@Test
	void reacquiredShardStartsNoRunUntilItsInterruptedRunHasEnded() {
		this.shard.lose();
		this.owner.own(KEY.shard());
		expectNoRunFor(INTERRUPT_GRACE.dividedBy(2));
		complete(this.run);
		expectRun();
	}

	@Test
	void runThatIgnoresItsInterruptIsReportedAndStopsBlockingAReacquiredShard() {
		this.shard.lose();
		this.owner.own(KEY.shard());
		expectRunAfter(INTERRUPT_GRACE);
		assertThat(this.reportedAsStuck).containsExactly(this.run);
	}

	@Test
	void reacquiringAShardAfterAnUndetectedLossInterruptsTheEarlierRun() {
		this.shard.expireUnnoticed();
		this.owner.own(KEY.shard());
		pass(Duration.ZERO);
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
	}

	@Test
	void lateReleaseOfAnEarlierOwnershipDoesNotAffectTheCurrentOwnership() {
		complete(this.run);
		this.shard.lose();
		this.owner.own(KEY.shard());
		CompletableFuture<Void> quiet = new CompletableFuture<>();
		this.owner.tell((machine) -> machine.quiesce(this.shard, () -> quiet.complete(null)));
		this.owner.tell((machine) -> assertThat(machine.interruptRuns(this.shard)).isFalse());
		this.owner.tell((machine) -> machine.drop(this.shard));
		expectRunAfter(PERIOD);
		assertThat(quiet).isDone();
	}

	@Test
	void progressOfARemovedShardIsKeptUntilTheLeaseOfItsRunExpires() {
		pass(LONG_RUN);
		this.owner.crash();
		this.shards.clear();
		new Instance().own("b");
		pass(LEASE);
		assertThat(storedProgress()).isNotNull();
		pass(LEASE);
		assertThat(storedProgress()).isNull();
	}

	@Test
	void shutdownWaitsUntilTheEndOfAnOrphanedRunIsStored() {
		loseShardInALongRun();
		CompletableFuture<Progress> storedAtExit = awaitOrphans();
		pass(MOMENT);
		complete(this.run);
		pass(MOMENT);
		assertThat(storedAtExit).isCompletedWithValueMatching((stored) -> stored.run().leaseMillis() == 0);
	}

	@Test
	void shutdownInterruptsAnOrphanedRunAndStopsWaitingIfItIsStuck() {
		loseShardInALongRun();
		CompletableFuture<Progress> storedAtExit = awaitOrphans();
		this.owner.tell(JobStateMachine::interruptOrphans);
		pass(INTERRUPT_GRACE);
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.SHUTDOWN);
		assertThat(storedAtExit).isCompletedWithValueMatching((stored) -> stored.run().leaseMillis() > 0);
	}

	@Test
	void renewalThatTheStoreHasNotConfirmedDoesNotExtendTheLease() {
		loseShardInALongRun();
		this.owner.canWrite = false;
		pass(LEASE.dividedBy(2));
		this.owner.tell(JobStateMachine::checkRuns);
		pass(LEASE.dividedBy(2));
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.NOT_HELD);
	}

	@Test
	void waitForOrphanedRunsIgnoresARunWhoseShardIsStillHeld() {
		pass(LONG_RUN);
		CompletableFuture<Progress> storedAtExit = awaitOrphans();
		pass(Duration.ZERO);
		assertThat(storedAtExit).isDone();
	}

	@Test
	void confirmedRenewalLetsARunContinueBeyondItsInitialLease() {
		loseShardInALongRun();
		pass(LEASE.dividedBy(2));
		this.owner.canWrite = false;
		pass(LEASE.dividedBy(2).plus(MOMENT));
		assertThat(interruptionOf(this.run)).isNull();
	}

	private void loseShardInALongRun() {
		pass(LONG_RUN);
		this.shard.lose();
	}

	private CompletableFuture<Progress> awaitOrphans() {
		CompletableFuture<Progress> storedAtExit = new CompletableFuture<>();
		this.owner.tell((machine) -> machine.whenOrphansEnded(() -> storedAtExit.complete(storedProgress())));
		return storedAtExit;
	}

}
