package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import dev.sm.internal.job.machine.Run.Interruption;
import dev.sm.job.ShardScheduled.Missed;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** What a planned drop waits for, and where the next owner goes on. */
class JobHandoffTests extends ScriptedJobs {

	@Test
	void handoffWaitsForARunAndDoesNotInterruptIt() {
		Ownership shard = newOwner();
		Run run = expectRun();
		shard.beginHandoff();
		pass(PERIOD);
		assertThat(interruptionOf(run)).isNull();
		complete(run);
		shard.expectRelease();
	}

	@Test
	void otherJobsContinueWhileAHandoffWaitsForALongRun() {
		beginHandoffBesideALongRunOfAnotherJob();
		expectRunAfter(PERIOD);
	}

	@Test
	void otherJobsStartNoRunWhileAShutdownWaitsForALongRun() {
		beginHandoffBesideALongRunOfAnotherJob().instance.tell((machine) -> machine.setStopping(true));
		expectNoRunFor(PERIOD.multipliedBy(2));
	}

	@Test
	void queuedRunStartsDuringAHandoffOnlyIfLongRunningWorkDelaysTheHandoff() {
		Instance owner = newOwner().instance;
		Run ahead = expectRun();
		Ownership queued = owner.own("b");
		pass(MOMENT);
		queued.backgroundWork().acquire("a listener");
		queued.beginHandoff();
		complete(ahead);
		expectRunAfter(ofSeconds(1));
	}

	@Test
	void queuedAtMostOnceRunIsExecutedByTheNextOwnerAfterAHandoff() {
		this.missed = Missed.SKIP;
		Instance owner = new Instance().own("b").instance;
		expectRun();
		Ownership queued = owner.own(KEY.shard());
		pass(MOMENT);
		queued.handOff();
		newOwner();
		expectRun();
	}

	@Test
	void handoffWaitsUntilTheProgressIsStored() {
		Ownership shard = newOwner();
		Run run = expectRun();
		shard.instance.canWrite = false;
		complete(run);
		shard.beginHandoff();
		pass(ofSeconds(5));
		assertThat(shard.isValid()).isTrue();
		shard.instance.canWrite = true;
		pass(ofSeconds(1));
		assertThat(shard.isValid()).isFalse();
		assertThat(storedProgress().handedOver()).isTrue();
	}

	@Test
	void handoffWaitsForItsFinalWriteEvenIfAnEarlierWriteIsConfirmed() {
		Ownership shard = newOwner();
		Run run = expectRun();
		pass(LONG_RUN);
		complete(run);
		shard.handOff();
		assertThat(storedProgress().handedOver()).isTrue();
	}

	@Test
	void shardIsReleasedImmediatelyIfItsProgressIsNotLoadedYet() {
		Ownership shard = newOwner();
		shard.instance.canWrite = false;
		shard.beginHandoff();
		shard.expectRelease();
	}

	@Test
	void handoffWaitsForThePreviousOwnersRunExceptDuringShutdown() {
		Ownership lost = newOwner();
		expectRun();
		pass(LONG_RUN);
		lost.lose();
		Ownership shard = newOwner();
		pass(MOMENT);
		shard.beginHandoff();
		pass(ofSeconds(2));
		assertThat(shard.backgroundWork().oldest().source()).isEqualTo("an earlier run of job 'report'");
		shard.instance.tell((machine) -> machine.setStopping(true));
		shard.expectRelease();
		assertThat(storedProgress().version().epoch()).isEqualTo(lost.epoch());
	}

	@Test
	void runInterruptedByShutdownIsRetriedAndDoesNotCountAsACrash() {
		Ownership shard = newOwner();
		Run run = expectRun();
		runOutOfTimeToStop(shard);
		assertThat(interruptionOf(run)).isEqualTo(Interruption.SHUTDOWN);
		complete(run);
		shard.expectRelease();
		newOwner();
		assertThat(expectRun()).returns(run.due(), Run::due).returns(1, Run::attempt);
	}

	@Test
	void nextOwnerDoesNotWaitForTheLeaseOfARunThatAShutdownHasInterrupted() {
		Ownership shard = newOwner();
		expectRun();
		pass(LONG_RUN);
		runOutOfTimeToStop(shard);
		shard.instance.crash();
		newOwner();
		expectRun();
	}

	@Test
	void idleJobIsHandedOverEvenIfAnotherOneIgnoresTheShutdown() {
		runOutOfTimeToStop(beginHandoffBesideALongRunOfAnotherJob());
		assertThat(storedProgress().handedOver()).isTrue();
	}

	@Test
	void jobThatIgnoresTheShutdownIsNotHandedOver() {
		Ownership shard = newOwner();
		expectRun();
		runOutOfTimeToStop(shard);
		assertThat(storedProgress().handedOver()).isFalse();
	}

	@Test
	void droppedShardGetsNoMoreRuns() {
		Ownership shard = newOwner();
		complete(expectRun());
		shard.instance.tell((machine) -> machine.drop(shard));
		expectNoRunFor(PERIOD.multipliedBy(2));
	}

	@Test
	void jobKeepsItsScheduleThroughAHandoffAndACrash() {
		Ownership first = newOwner();
		Run run = expectRun();
		assertThat(run.lastSuccess()).isNull();
		complete(run);
		Instant end = now();
		first.handOff();
		Ownership second = newOwner();
		expectNoRunFor(PERIOD.dividedBy(2));
		second.instance.crash();
		newOwner();
		assertThat(expectRunAt(end.plus(PERIOD)).lastSuccess()).isEqualTo(end);
	}

	@Test
	void runsMissedWhileTheShardHadNoOwnerAreCoalescedIntoOne() {
		this.schedule = EVERY_MINUTE;
		Ownership shard = newOwner();
		pass(MOMENT);
		shard.handOff();
		pass(ofMinutes(5));
		newOwner();
		complete(expectRun());
		expectRunAt(MIDNIGHT.plus(ofMinutes(6)));
	}

	@Test
	void nextOwnerStartsNothingUntilItHasReadWhatTheFormerOwnerWrote() {
		Instance lagging = new Instance();
		lagging.seesChanges = false;
		Ownership shard = newOwner();
		complete(expectRun());
		Instant end = now();
		shard.handOff();
		lagging.own(KEY.shard());
		expectNoRunFor(ofSeconds(10));
		lagging.seesChanges = true;
		expectRunAt(end.plus(PERIOD));
	}

	@Test
	void lateWriteOfAPreviousOwnerDoesNotOverwriteTheNextOwnersProgress() {
		Ownership lost = newOwner();
		Run interrupted = expectRun();
		lost.lose();
		Ownership next = newOwner();
		expectRun();
		complete(interrupted);
		pass(MOMENT);
		assertThat(storedProgress().version().epoch()).isEqualTo(next.epoch());
		assertThat(lost.instance.machine.progress(KEY)).isEqualTo(storedProgress());
	}

	@Test
	void ownerRewritesProgressThatIsMissingFromTheStore() {
		newOwner();
		complete(expectRun());
		Instant end = now();
		pass(MOMENT);
		deleteStored("log");
		pass(ofSeconds(1));
		assertThat(storedProgress().nextRun()).isEqualTo(end.plus(PERIOD));
	}

	@Test
	void drainStopsWaitingForThePreviousOwnersRunOnceTheShardIsDropped() {
		Ownership lost = newOwner();
		expectRun();
		pass(LONG_RUN);
		lost.lose();
		Ownership shard = newOwner();
		pass(MOMENT);
		shard.instance.tell((machine) -> machine.drop(shard));
		pass(Duration.ZERO);
		assertThat(shard.backgroundWork().drain()).isDone();
	}

	@Test
	void runStillDelaysADrainAfterACommandHasArrived() {
		Ownership shard = newOwner();
		expectRun();
		command(JobCommand.Kind.PAUSE, KEY);
		pass(MOMENT);
		assertThat(shard.backgroundWork().drain()).isNotDone();
	}

	private Ownership beginHandoffBesideALongRunOfAnotherJob() {
		this.jobIds = List.of(KEY.job(), "export");
		Ownership shard = newOwner();
		complete(expectRun());
		shard.beginHandoff();
		return shard;
	}

	private void runOutOfTimeToStop(Ownership shard) {
		shard.quiesceAndDrop();
		shard.instance.tell((machine) -> assertThat(machine.interruptRuns(shard)).as("the drop must wait").isTrue());
		pass(ofSeconds(1));
	}

}
