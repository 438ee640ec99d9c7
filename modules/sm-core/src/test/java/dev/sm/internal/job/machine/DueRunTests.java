package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;

import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Off;
import dev.sm.internal.job.machine.Schedule.Periodic;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** When schedules and the commands of users start a run, and when they do not. */
class DueRunTests extends ScriptedJobs {

	private static final JobKey ALL_SHARDS = JobKey.allShards(KEY.job());

	@Test
	void jobRunsOnlyAtTheTimesOfItsCurrentScheduleAndOnceForEachRequest() {
		this.schedule = EVERY_MINUTE;
		Ownership shard = newOwner();
		complete(expectRunAt(MIDNIGHT.plus(ofMinutes(1))));
		shard.reschedule(new Cron("0 5 * * * *", ZoneOffset.UTC));
		expectNoRunFor(ofMinutes(2));
		JobCommand request = command(JobCommand.Kind.RUN, KEY);
		Run requested = expectRun();
		assertThat(requested.due()).isEqualTo(request.issued());
		complete(requested);
		expectRunAt(MIDNIGHT.plus(ofMinutes(5)));
	}

	@Test
	void fixedRateJobCatchesUpOnceAfterASlowRunAndKeepsItsSchedule() {
		this.schedule = fixedRate(PERIOD);
		this.concurrency = 2;
		newOwner();
		Run slow = expectRun();
		expectNoRunFor(PERIOD.multipliedBy(2).plusMinutes(1));
		assertThat(storedProgress().nextRun()).isEqualTo(slow.due().plus(PERIOD));
		complete(slow);
		complete(expectRun());
		expectRunAt(slow.due().plus(PERIOD.multipliedBy(3)));
	}

	@Test
	void jobWithOnlyAnInitialDelayDoesNotRunAgainAfterAHandoff() {
		this.schedule = new Periodic(Periodic.Kind.ONCE, Duration.ZERO, ofMinutes(1));
		Ownership shard = newOwner();
		complete(expectRunAfter(ofMinutes(1)));
		shard.handOff();
		newOwner();
		expectNoRunFor(PERIOD);
	}

	@Test
	void newPeriodCountsFromTheEndOfTheLastRun() {
		Ownership shard = newOwner();
		complete(expectRun());
		pass(ofMinutes(1));
		shard.reschedule(fixedDelay(ofMinutes(3)));
		expectRunAfter(ofMinutes(2));
	}

	@Test
	void scheduleChangeDiscardsPendingRetries() {
		this.retries = 1;
		Ownership shard = newOwner();
		throwFrom(expectRun());
		shard.reschedule(fixedDelay(ofMillis(300)));
		assertThat(expectRunAfter(ofMillis(300)).attempt()).isOne();
	}

	@Test
	void overdueRunIsDiscardedIfItsDueTimeDoesNotMatchTheNewSchedule() {
		missTheFirstMinute();
		this.schedule = new Cron("0 5 * * * *", ZoneOffset.UTC);
		newOwner();
		expectRunAt(MIDNIGHT.plus(ofMinutes(5)));
	}

	@Test
	void overdueRunStaysDueIfItsDueTimeMatchesTheNewSchedule() {
		missTheFirstMinute();
		this.schedule = new Cron("0 1 * * * *", ZoneOffset.UTC);
		newOwner();
		expectRun();
	}

	@Test
	void jobWithAnInvalidScheduleIsFailingAndKeepsItsDueTime() {
		Ownership shard = newOwner();
		complete(expectRun());
		shard.reschedule(Off.INVALID);
		expectNoRunFor(PERIOD.multipliedBy(2));
		assertThat(storedProgress().lastResult().failing()).isTrue();
		assertThat(storedProgress().nextRun()).isEqualTo(Time.WALL_NEVER);
		shard.reschedule(this.schedule);
		expectRun();
		assertThat(storedProgress().lastResult().failing()).isFalse();
	}

	@Test
	void instanceWhoseJobsAreDisabledLeavesADueRunToTheNextOwner() {
		this.enabled = false;
		Ownership shard = newOwner();
		expectNoRunFor(PERIOD);
		shard.handOff();
		this.enabled = true;
		newOwner();
		assertThat(expectRun().due()).isBefore(MIDNIGHT.plus(MOMENT));
	}

	@Test
	void onlyRunsRequestedDuringStartupStartBeforeTheApplicationIsReady() {
		command(JobCommand.Kind.RUN, KEY);
		pass(MOMENT);
		Instance owner = newOwner().instance;
		owner.tell((machine) -> machine.setStarting(true));
		expectNoRunFor(PERIOD);
		command(JobCommand.Kind.RUN, KEY);
		complete(expectRun());
		expectNoRunFor(PERIOD.multipliedBy(2));
		owner.tell((machine) -> machine.setStarting(false));
		expectRun();
	}

	@Test
	void requestedRunWaitsForTheRunInProgress() {
		this.concurrency = 2;
		newOwner();
		Run run = expectRun();
		command(JobCommand.Kind.RUN, KEY);
		expectNoRunFor(PERIOD);
		complete(run);
		expectRun();
	}

	@Test
	void runRequestStaysInTheStoreUntilTheJobHasRunForEveryShard() {
		this.schedule = Off.DISABLED;
		this.shards.put("b", 0L);
		newOwner();
		command(JobCommand.Kind.RUN, ALL_SHARDS);
		complete(expectRun());
		expectNoRunFor(PERIOD);
		new Instance().own("b");
		complete(expectRun());
		pass(ofSeconds(1));
		assertThat(stored("commands")).isEmpty();
	}

	@Test
	void instanceAppliesItsOwnCommandWithoutWaitingForTheWatch() {
		this.schedule = Off.DISABLED;
		Instance owner = newOwner().instance;
		pass(MOMENT);
		owner.seesChanges = false;
		JobCommand request = command(JobCommand.Kind.RUN, KEY);
		owner.tell((machine) -> machine.onCommandStored(request));
		expectRun();
	}

	@Test
	void resumedJobSkipsTheRunsThatWereDueWhileItWasPaused() {
		this.schedule = EVERY_MINUTE;
		Instance owner = newOwner().instance;
		command(JobCommand.Kind.PAUSE, KEY);
		expectNoRunFor(ofSeconds(150));
		assertThat(owner.machine.isPaused(KEY)).isTrue();
		command(JobCommand.Kind.RESUME, ALL_SHARDS);
		expectRunAt(MIDNIGHT.plus(ofMinutes(3)));
		assertThat(owner.machine.isPaused(KEY)).isFalse();
	}

	@Test
	void pauseDuringARequestedRunSkipsTheRunsThatWereDueWhilePaused() {
		this.schedule = EVERY_MINUTE;
		newOwner();
		command(JobCommand.Kind.RUN, KEY);
		Run run = expectRun();
		command(JobCommand.Kind.PAUSE, KEY);
		pass(ofSeconds(90));
		command(JobCommand.Kind.RESUME, KEY);
		complete(run);
		expectRunAt(MIDNIGHT.plus(ofMinutes(2)));
	}

	@Test
	void jobStaysPausedAfterACrashEvenIfThePauseCommandIsLost() {
		Ownership shard = newOwner();
		complete(expectRun());
		pass(MOMENT);
		command(JobCommand.Kind.PAUSE, KEY);
		pass(ofSeconds(1));
		shard.instance.crash();
		deleteStored("commands");
		Instance next = newOwner().instance;
		expectNoRunFor(PERIOD.multipliedBy(2));
		assertThat(next.machine.isPaused(KEY)).isTrue();
	}

	@Test
	void cronJobFollowsAClockThatIsSetFarBack() {
		this.schedule = EVERY_MINUTE;
		this.wallClockError = ofHours(24);
		Instance owner = newOwner().instance;
		pass(ofSeconds(10));
		this.wallClockError = Duration.ZERO;
		owner.tell(JobStateMachine::checkRuns);
		pass(ofSeconds(10));
		assertThat(storedProgress().nextRun()).isEqualTo(MIDNIGHT.plus(ofMinutes(1)));
		expectRunAt(MIDNIGHT.plus(ofMinutes(1)));
	}

	@Test
	void runIsNotRepeatedIfTheClockIsSetBackWhileItExecutes() {
		this.schedule = EVERY_MINUTE;
		newOwner();
		Run run = expectRunAt(MIDNIGHT.plus(ofMinutes(1)));
		this.wallClockError = ofSeconds(-10);
		complete(run);
		expectRunAt(MIDNIGHT.plus(ofMinutes(2)));
	}

	@Test
	void resumeDoesNotRepeatARunAfterTheClockWasSetBack() {
		this.schedule = EVERY_MINUTE;
		newOwner();
		complete(expectRunAt(MIDNIGHT.plus(ofMinutes(1))));
		command(JobCommand.Kind.PAUSE, KEY);
		pass(MOMENT);
		this.wallClockError = ofSeconds(-10);
		command(JobCommand.Kind.RESUME, KEY);
		expectRunAt(MIDNIGHT.plus(ofMinutes(2)));
	}

	@Test
	void runThatWasDueBeforeAPauseStartsAfterTheResume() {
		missTheFirstMinute();
		command(JobCommand.Kind.PAUSE, KEY);
		newOwner();
		expectNoRunFor(PERIOD);
		command(JobCommand.Kind.RESUME, KEY);
		assertThat(expectRun().due()).isEqualTo(MIDNIGHT.plus(ofMinutes(1)));
	}

	@Test
	void nextOwnerRetriesAnAbortedRunImmediatelyEvenIfItsClockIsBehind() {
		this.schedule = EVERY_MINUTE;
		Ownership shard = newOwner();
		Run aborted = expectRunAt(MIDNIGHT.plus(ofMinutes(1)));
		abort(aborted, shard);
		this.wallClockError = ofHours(-1);
		newOwner();
		assertThat(expectRun().due()).isEqualTo(aborted.due());
	}

	@Test
	void scheduleChangeDiscardsAnAbortedRun() {
		Ownership shard = newOwner();
		abort(expectRun(), shard);
		this.schedule = EVERY_MINUTE;
		newOwner();
		expectRunAt(MIDNIGHT.plus(ofMinutes(1)));
	}

	@Test
	void periodIsKeptThroughAHandoffAfterTheClockWasSetForward() {
		Ownership shard = newOwner();
		complete(expectRun());
		Instant due = now().plus(PERIOD);
		pass(MOMENT);
		this.wallClockError = ofHours(1);
		shard.handOff();
		newOwner();
		expectRunAt(due.plus(this.wallClockError));
	}

	@Test
	void fixedDelayCountsFromTheEndOfASlowRun() {
		newOwner();
		Run slow = expectRun();
		pass(ofMinutes(1));
		complete(slow);
		expectRunAfter(PERIOD);
	}

	@Test
	void newInitialDelayDoesNotRepeatAJobThatRunsOnce() {
		this.schedule = new Periodic(Periodic.Kind.ONCE, Duration.ZERO, ofMinutes(1));
		Ownership shard = newOwner();
		complete(expectRunAfter(ofMinutes(1)));
		shard.reschedule(new Periodic(Periodic.Kind.ONCE, Duration.ZERO, ofMinutes(2)));
		expectNoRunFor(PERIOD);
	}

	@Test
	void ownerReportsARunInProgressBeforeItIsStored() {
		Instance owner = newOwner().instance;
		assertThat(owner.machine.hasRuns()).isFalse();
		Run run = expectRun();
		assertThat(owner.machine.hasRuns()).isTrue();
		assertThat(owner.machine.progress(KEY).run().started()).isEqualTo(run.started);
	}

	@Test
	void requestForAllShardsWakesAnIdleJob() {
		newOwner();
		complete(expectRun());
		pass(MOMENT);
		assertThat(storedProgress().lastResult().failing()).isFalse();
		command(JobCommand.Kind.RUN, ALL_SHARDS);
		expectRun();
	}

	@Test
	void jobStaysResumedAfterACrashEvenIfTheResumeCommandIsLost() {
		Ownership shard = newOwner();
		complete(expectRun());
		Instant due = now().plus(PERIOD);
		command(JobCommand.Kind.PAUSE, KEY);
		pass(ofSeconds(2));
		command(JobCommand.Kind.RESUME, KEY);
		pass(ofSeconds(2));
		shard.instance.crash();
		deleteStored("commands");
		newOwner();
		expectRunAt(due);
	}

	@Test
	void singleJobRunsOnlyForTheShardThatIsNamedAfterIt() {
		this.single = true;
		Instance owner = newOwner().instance;
		expectNoRunFor(PERIOD);
		owner.own(KEY.job());
		expectRun();
	}

	/** Ends a run by the loss of its shard, and waits until the store has that. */
	private void abort(Run run, Ownership shard) {
		shard.lose();
		throwFrom(run);
		pass(ofSeconds(2));
	}

	private void missTheFirstMinute() {
		this.schedule = EVERY_MINUTE;
		Ownership shard = newOwner();
		pass(MOMENT);
		shard.handOff();
		pass(ofSeconds(90));
	}

}
