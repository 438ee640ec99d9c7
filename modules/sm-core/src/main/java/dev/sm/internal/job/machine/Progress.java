package dev.sm.internal.job.machine;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

import static dev.sm.internal.job.machine.Fields.decodeNumber;
import static dev.sm.internal.job.machine.Fields.decodeText;
import static dev.sm.internal.job.machine.Fields.decodeTime;
import static dev.sm.internal.job.machine.Fields.encodeNumber;
import static dev.sm.internal.job.machine.Fields.encodeText;
import static dev.sm.internal.job.machine.Fields.encodeTime;

/**
 * What the coordination store keeps about one job for one shard, so that the next owner
 * can go on from there. Only an owner of the shard writes it.
 *
 * @param nextRun when the next run or retry is expected to start
 * @param doneRequest the store revision of the last {@link JobCommand.Kind#RUN} command
 * that has been carried out
 * @param doneInAdvance whether this shows a run as done that has not ended yet. That is
 * how an at-most-once job keeps the next owner from repeating the run after a crash
 * @param handedOver whether the owner wrote this for a planned handoff. If not, the next
 * owner assumes a crash. An owner that still suspects its predecessor of a crash leaves
 * it false, to pass that on
 */
public record Progress(JobKey key, Version version, ScheduleState schedule, Instant nextRun, long doneRequest,
		Attempts attempts, ActiveRun run, LastResult lastResult, boolean doneInAdvance, boolean handedOver) {

	/**
	 * This must stay the minimum, or stored lines would count as damaged. A later field
	 * is optional.
	 */
	private static final int FIELDS = 22;

	/** Returns the progress of a job that has no history. */
	static Progress none(JobKey key) {
		return new Progress(key, new Version(0, 0, Time.WALL_NONE),
				new ScheduleState(-1, Time.WALL_NEVER, false, Time.WALL_NONE, Time.WALL_NONE), Time.WALL_NEVER, 0,
				Attempts.NONE, ActiveRun.NONE, LastResult.NONE, false, false);
	}

	/**
	 * Returns for how many nanoseconds this progress must stay unchanged before another
	 * owner may assume that the lease of its run has expired, and repeat the run.
	 */
	long takeoverDelayNanos() {
		return TimeUnit.MILLISECONDS.toNanos(this.run.leaseMillis) + Run.LEASE_MARGIN_NANOS;
	}

	/**
	 * Returns the line for the store. Other versions of sm read it too, so the order of
	 * its fields is fixed, and a new field goes at the end.
	 */
	String encode() {
		String flags = (this.schedule.begun ? "b" : "") + (this.doneInAdvance ? "c" : "")
				+ (this.lastResult.failing ? "f" : "") + (this.handedOver ? "h" : "");
		return String.join(" ", encodeText(this.key.job()), encodeText(this.key.shard()),
				encodeNumber(this.version.epoch), encodeNumber(this.version.sequence), encodeTime(this.version.written),
				encodeNumber(this.schedule.fingerprint), encodeTime(this.schedule.due), encodeTime(this.nextRun),
				encodeTime(this.schedule.abandonedDue), encodeTime(this.schedule.pausedSince),
				encodeNumber(this.doneRequest), encodeNumber(this.attempts.failures),
				encodeTime(this.lastResult.succeeded), encodeTime(this.lastResult.failed),
				encodeText(this.lastResult.error), encodeNumber(this.attempts.abortsInARow),
				encodeNumber(this.attempts.totalAborts), encodeText(this.run.participant), encodeTime(this.run.started),
				flags, encodeText(this.run.session), encodeNumber(this.run.leaseMillis));
	}

	/**
	 * Parses a line that {@link #encode()} has written.
	 * @throws IllegalArgumentException if it is malformed
	 */
	static Progress decode(String line) {
		String[] fields = Fields.split(line, FIELDS);
		String flags = fields[19];
		return new Progress(new JobKey(decodeText(fields[0]), decodeText(fields[1])),
				new Version(decodeNumber(fields[2]), decodeNumber(fields[3]), decodeTime(fields[4])),
				new ScheduleState(decodeNumber(fields[5]), decodeTime(fields[6]), flags.contains("b"),
						decodeTime(fields[8]), decodeTime(fields[9])),
				decodeTime(fields[7]), decodeNumber(fields[10]),
				new Attempts((int) decodeNumber(fields[11]), (int) decodeNumber(fields[15]),
						(int) decodeNumber(fields[16])),
				new ActiveRun(decodeText(fields[17]), decodeText(fields[20]), decodeTime(fields[18]),
						decodeNumber(fields[21])),
				new LastResult(decodeTime(fields[12]), decodeTime(fields[13]), decodeText(fields[14]),
						flags.contains("f")),
				flags.contains("c"), flags.contains("h"));
	}

	/** Returns the end of a line that a later release has appended, or an empty text. */
	static String unknownFields(String line) {
		String[] fields = line.split(" ", FIELDS + 1);
		return (fields.length > FIELDS) ? " " + fields[FIELDS] : "";
	}

	/**
	 * Tells which of two records of the same job and shard is newer: the one with the
	 * higher epoch, and then sequence, in whichever order they reach the store.
	 *
	 * @param epoch the shard's epoch at the owner that wrote the record
	 * @param sequence counts that owner's changes
	 * @param written when the owner wrote it, which has no bearing on the order
	 */
	public record Version(long epoch, long sequence, Instant written) {
	}

	/**
	 * How far a job has got in its schedule.
	 *
	 * @param fingerprint identifies the schedule from which {@code due} was computed
	 * @param due the time of the earliest scheduled run that is not done
	 * @param begun whether an attempt of the run for {@code due} has started already
	 * @param abandonedDue an earlier value of {@code due} that was dropped because it lay
	 * implausibly far in the future, or {@link Time#WALL_NONE}
	 * @param pausedSince when the job was paused, or {@link Time#WALL_NONE} if it is not
	 */
	public record ScheduleState(long fingerprint, Instant due, boolean begun, Instant abandonedDue,
			Instant pausedSince) {
	}

	/**
	 * The unsuccessful attempts of the run that is not done yet. An attempt is aborted if
	 * a crash or the loss of the shard ends it. The store counts an attempt in progress
	 * as aborted in advance, because a crash leaves no time to write.
	 *
	 * @param failures how many attempts threw or timed out; each uses up a retry
	 * @param abortsInARow how many were aborted since the last failure
	 * @param totalAborts how many were aborted in all, for the number of the next attempt
	 */
	record Attempts(int failures, int abortsInARow, int totalAborts) {

		static final Attempts NONE = new Attempts(0, 0, 0);

	}

	/**
	 * The run that was in progress when the record was written, or {@link #NONE}.
	 *
	 * @param participant the id of the instance that executes it
	 * @param session that instance's session in the store, by which the next owner can
	 * tell whether the process has crashed
	 * @param leaseMillis for how long the run may go on after its instance has lost the
	 * shard; 0 if it has no lease
	 */
	public record ActiveRun(String participant, String session, Instant started, long leaseMillis) {

		static final ActiveRun NONE = new ActiveRun("", "", Time.WALL_NONE, 0);

	}

	/**
	 * How the latest runs have ended.
	 *
	 * @param succeeded when a run last succeeded, or {@link Time#WALL_NONE}
	 * @param failed when a run last failed, or {@link Time#WALL_NONE}
	 * @param error the exception class or reason of the last failure, or empty
	 * @param failing whether the latest run has failed, or the schedule is invalid
	 */
	public record LastResult(Instant succeeded, Instant failed, String error, boolean failing) {

		static final LastResult NONE = new LastResult(Time.WALL_NONE, Time.WALL_NONE, "", false);

	}

}
