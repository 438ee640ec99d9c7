package dev.sm.internal.job.machine;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

import org.springframework.scheduling.support.CronExpression;

/** When a job is due for a shard. Immutable. */
public sealed interface Schedule {

	/**
	 * Returns the text from which the fingerprint is computed. It must stay the same in
	 * all versions of sm, or an upgrade would look like a change of the schedule.
	 */
	String text();

	/**
	 * Returns a checksum that is stored with the job's progress, so that the next owner
	 * notices if its own schedule is different.
	 */
	default long fingerprint() {
		CRC32 crc = new CRC32();
		crc.update(text().getBytes(StandardCharsets.UTF_8));
		return crc.getValue();
	}

	/** Schedules under which no run is ever due. */
	enum Off implements Schedule {

		/** The application has switched the job off. */
		DISABLED,

		/**
		 * The shard's {@code shardSchedule} expression failed or gave an invalid value.
		 * The job keeps its due time until that is fixed.
		 */
		INVALID;

		@Override
		public String text() {
			return name();
		}

	}

	/**
	 * A fixed delay, a fixed rate, or a single run after the initial delay. The intervals
	 * are measured by the monotonic clock.
	 */
	record Periodic(Kind kind, Duration period, Duration initialDelay) implements Schedule {

		/** Leaves out the initial delay, which may be random on each instance. */
		@Override
		public String text() {
			return this.kind + " " + this.period;
		}

		public enum Kind {

			FIXED_DELAY, FIXED_RATE, ONCE

		}

	}

	/**
	 * A cron expression in a time zone. Daylight saving time is handled as Unix cron
	 * does: a job with fixed times of day runs once for each, even if the clocks skip or
	 * repeat that time, and a job that runs at least hourly keeps its intervals.
	 */
	final class Cron implements Schedule {

		/**
		 * Matches the expressions that keep their intervals when daylight saving time
		 * changes: those for every hour, and those with a wildcard or step for minutes.
		 */
		private static final Pattern FREQUENT = Pattern
			.compile("(?i)@hourly|\\S+ (\\S+ (\\*|[*0]/1|0-23)|\\S*[*/]\\S* \\S+) .*");

		private static final long MIN_TOLERATED_STEP_MILLIS = Duration.ofMinutes(2).toMillis();

		private static final long MAX_TOLERATED_STEP_MILLIS = Duration.ofHours(3).toMillis();

		private final CronExpression expression;

		private final ZoneId zone;

		private final String text;

		private final boolean frequent;

		/**
		 * Caches the last result of {@link #next}, because all shards of a job ask for
		 * nearly the same time.
		 */
		private volatile Gap cachedGap = new Gap(Instant.EPOCH, Instant.EPOCH);

		/**
		 * Parses an expression.
		 * @throws IllegalArgumentException if it is not in Spring's format
		 */
		public Cron(String expression, ZoneId zone) {
			String normalized = expression.strip().replaceAll("\\s+", " ");
			this.expression = CronExpression.parse(normalized);
			this.zone = zone;
			this.text = normalized + " " + zone.normalized();
			this.frequent = FREQUENT.matcher(normalized).matches();
		}

		@Override
		public String text() {
			return this.text;
		}

		/**
		 * Returns the first matching time after the given one, or
		 * {@link Time#WALL_NEVER}.
		 */
		public Instant next(Instant after) {
			if (after.equals(Time.WALL_NEVER)) {
				return Time.WALL_NEVER;
			}
			Gap gap = this.cachedGap;
			if (after.isBefore(gap.after()) || !after.isBefore(gap.next())) {
				gap = new Gap(after, this.frequent ? nextForFrequentJob(after) : nextForFixedTimes(after));
				this.cachedGap = gap;
			}
			return gap.next();
		}

		/**
		 * Evaluates the expression at one UTC offset after the other, so that an hour
		 * that daylight saving time repeats has its runs twice.
		 */
		private Instant nextForFrequentJob(Instant after) {
			Instant from = after;
			ZoneOffset offset = this.zone.getRules().getOffset(after);
			ZoneOffsetTransition change = this.zone.getRules().nextTransition(after);
			while (true) {
				LocalDateTime next = this.expression.next(LocalDateTime.ofInstant(from, offset));
				if (next == null) {
					return Time.WALL_NEVER;
				}
				if (change == null || next.toInstant(offset).isBefore(change.getInstant())) {
					return next.toInstant(offset);
				}
				from = change.getInstant().minusMillis(1);
				offset = change.getOffsetAfter();
				change = this.zone.getRules().nextTransition(change.getInstant());
			}
		}

		/**
		 * Finds the next time of day. A time that daylight saving time skips is due at
		 * the moment the clocks change. A time that it repeats is due only the first
		 * time.
		 */
		private Instant nextForFixedTimes(Instant after) {
			LocalDateTime next = this.expression.next(LocalDateTime.ofInstant(after, this.zone));
			while (next != null) {
				ZoneOffsetTransition change = this.zone.getRules().getTransition(next);
				Instant instant = (change != null && change.isGap()) ? change.getInstant()
						: next.atZone(this.zone).toInstant();
				if (instant.isAfter(after)) {
					return instant;
				}
				next = this.expression.next(next);
			}
			return Time.WALL_NEVER;
		}

		/**
		 * Whether a due time lies so far ahead that a clock must be wrong, or have been:
		 * by more than three intervals, but at least 2 minutes and at most 3 hours. After
		 * a smaller step back of the clock the job just waits, so that no time runs
		 * twice.
		 */
		boolean isTooFarAhead(Instant due, Instant wall) {
			Instant first = next(wall);
			if (!first.isBefore(due)) {
				return false;
			}
			long intervalMillis = Math.min(next(first).toEpochMilli() - first.toEpochMilli(),
					MAX_TOLERATED_STEP_MILLIS);
			long toleratedStepMillis = Math.max(MIN_TOLERATED_STEP_MILLIS,
					Math.min(3 * intervalMillis, MAX_TOLERATED_STEP_MILLIS));
			return next(wall.plusMillis(toleratedStepMillis)).isBefore(due);
		}

		/** A time that was asked for, and the first matching time after it. */
		private record Gap(Instant after, Instant next) {
		}

	}

}
