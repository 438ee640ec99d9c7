package dev.sm.internal.job.machine;

/**
 * What the store keeps about one job for one shard. Only the shard's owner writes it. Of
 * two versions, the one with the higher epoch and then sequence counts, in whichever
 * order they arrive. Times are wall times.
 *
 * @param written when the owner wrote this
 * @param schedule the fingerprint of the schedule that {@code due} comes from
 * @param due the earliest scheduled run that is not done
 * @param next when the next run or retry starts
 * @param abandoned a due time that was given up because it lay too far ahead
 * @param paused when the pause began
 * @param request the revision of the last {@link Command.Kind#RUN} that is done
 * @param failures how often the current run has failed
 * @param cutOffs how often it was cut off in a row. A run in progress counts in advance,
 * because a crash leaves no time to write
 * @param repeats how often it was cut off in all, counted likewise
 * @param participant who runs it, or empty
 * @param session the session under which the run in progress began, or empty
 * @param started when the run in progress began
 * @param lease for how many milliseconds the run in progress may outlast its shard, or 0
 * @param error what the last failure was
 * @param begun whether the run for {@code due} has started before
 * @param claimed whether a run that must not happen twice shows as done in advance
 * @param failing whether the last run has failed
 * @param handedOver whether the owner wrote this for a planned drop, and suspects no
 * earlier one of a crash in this run
 */
public record Progress(JobKey key, long epoch, long sequence, long written, long schedule, long due, long next,
		long abandoned, long paused, long request, int failures, int cutOffs, int repeats, String participant,
		String session, long started, long lease, long lastSuccess, long lastFailure, String error, boolean begun,
		boolean claimed, boolean failing, boolean handedOver) {

	/** Returns the progress of a job that has no history. */
	static Progress none(JobKey key) {
		return new Progress(key, 0, 0, Time.NONE, -1, Time.NEVER, Time.NEVER, Time.NONE, Time.NONE, 0, 0, 0, 0, "", "",
				Time.NONE, 0, Time.NONE, Time.NONE, "", false, false, false, false);
	}

	/**
	 * Returns how long this must stay unchanged before another owner may repeat its run,
	 * in nanoseconds.
	 */
	long takeoverDelay() {
		return Time.nanos(this.lease) + Run.LEASE_MARGIN;
	}

	int compareVersion(Progress other) {
		return (this.epoch != other.epoch) ? Long.compare(this.epoch, other.epoch)
				: Long.compare(this.sequence, other.sequence);
	}

	String encode() {
		String flags = (this.begun ? "b" : "") + (this.claimed ? "c" : "") + (this.failing ? "f" : "")
				+ (this.handedOver ? "h" : "");
		return String.join(" ", Fields.ofText(this.key.job()), Fields.ofText(this.key.shard()),
				Fields.ofNumber(this.epoch), Fields.ofNumber(this.sequence), Fields.ofTime(this.written),
				Fields.ofNumber(this.schedule), Fields.ofTime(this.due), Fields.ofTime(this.next),
				Fields.ofTime(this.abandoned), Fields.ofTime(this.paused), Fields.ofNumber(this.request),
				Fields.ofNumber(this.failures), Fields.ofTime(this.lastSuccess), Fields.ofTime(this.lastFailure),
				Fields.ofText(this.error), Fields.ofNumber(this.cutOffs), Fields.ofNumber(this.repeats),
				Fields.ofText(this.participant), Fields.ofTime(this.started), flags, Fields.ofText(this.session),
				Fields.ofNumber(this.lease));
	}

	/**
	 * Reads a line.
	 * @throws IllegalArgumentException if it is malformed
	 */
	static Progress decode(String line) {
		String[] fields = Fields.split(line, 22);
		String flags = fields[19];
		return new Progress(new JobKey(Fields.text(fields[0]), Fields.text(fields[1])), Fields.number(fields[2]),
				Fields.number(fields[3]), Fields.time(fields[4]), Fields.number(fields[5]), Fields.time(fields[6]),
				Fields.time(fields[7]), Fields.time(fields[8]), Fields.time(fields[9]), Fields.number(fields[10]),
				(int) Fields.number(fields[11]), (int) Fields.number(fields[15]), (int) Fields.number(fields[16]),
				Fields.text(fields[17]), Fields.text(fields[20]), Fields.time(fields[18]), Fields.number(fields[21]),
				Fields.time(fields[12]), Fields.time(fields[13]), Fields.text(fields[14]), flags.contains("b"),
				flags.contains("c"), flags.contains("f"), flags.contains("h"));
	}

}
