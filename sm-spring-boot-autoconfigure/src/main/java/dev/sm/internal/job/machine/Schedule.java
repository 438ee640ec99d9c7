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

	/** Returns a text that differs between schedules, and is the same in all versions. */
	String text();

	/** Returns what the store keeps of a schedule, to notice when it changes. */
	default long fingerprint() {
		CRC32 crc = new CRC32();
		crc.update(text().getBytes(StandardCharsets.UTF_8));
		return crc.getValue();
	}

	/** Schedules by which nothing is due. */
	enum Off implements Schedule {

		/** The application has switched the job off. */
		DISABLED,

		/** The shard's own schedule cannot be read. Its progress waits for a repair. */
		INVALID;

		@Override
		public String text() {
			return name();
		}

	}

	/** Runs that follow each other by monotonic time. */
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
	 * Runs at times of day. Daylight saving time is treated as the cron of Unix treats
	 * it: a job with fixed times runs once for each, and a frequent job keeps its rhythm.
	 */
	final class Cron implements Schedule {

		/** Every hour, or a wildcard or step for the minutes. */
		private static final Pattern FREQUENT = Pattern
			.compile("(?i)@hourly|\\S+ (\\S+ (\\*|[*0]/1|0-23)|\\S*[*/]\\S* \\S+) .*");

		private static final long MIN_CORRECTION = Duration.ofMinutes(2).toMillis();

		private static final long MAX_CORRECTION = Duration.ofHours(3).toMillis();

		private final CronExpression expression;

		private final ZoneId zone;

		private final String text;

		private final boolean frequent;

		/** The last result, which all shards of a job ask for. */
		private volatile Gap known = new Gap(0, 0);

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

		/** Returns the first time after a wall time, or {@link Time#NEVER}. */
		public long next(long after) {
			if (after == Time.NEVER) {
				return Time.NEVER;
			}
			Gap gap = this.known;
			if (after < gap.after() || after >= gap.next()) {
				Instant instant = Instant.ofEpochMilli(after);
				gap = new Gap(after, this.frequent ? nextInRhythm(instant) : nextTimeOfDay(instant));
				this.known = gap;
			}
			return gap.next();
		}

		private long nextInRhythm(Instant after) {
			Instant from = after;
			ZoneOffset offset = this.zone.getRules().getOffset(after);
			ZoneOffsetTransition change = this.zone.getRules().nextTransition(after);
			while (true) {
				LocalDateTime next = this.expression.next(LocalDateTime.ofInstant(from, offset));
				if (next == null) {
					return Time.NEVER;
				}
				if (change == null || next.toInstant(offset).isBefore(change.getInstant())) {
					return next.toInstant(offset).toEpochMilli();
				}
				from = change.getInstant().minusMillis(1);
				offset = change.getOffsetAfter();
				change = this.zone.getRules().nextTransition(change.getInstant());
			}
		}

		/**
		 * A time that a day lacks is due when the clocks change. One that it has twice is
		 * due the first time.
		 */
		private long nextTimeOfDay(Instant after) {
			LocalDateTime next = this.expression.next(LocalDateTime.ofInstant(after, this.zone));
			while (next != null) {
				ZoneOffsetTransition change = this.zone.getRules().getTransition(next);
				Instant instant = (change != null && change.isGap()) ? change.getInstant()
						: next.atZone(this.zone).toInstant();
				if (instant.isAfter(after)) {
					return instant.toEpochMilli();
				}
				next = this.expression.next(next);
			}
			return Time.NEVER;
		}

		/**
		 * Whether a due time lies so far ahead that a clock must be wrong, or was. After
		 * a smaller step back the job waits, so that no time runs twice.
		 */
		boolean isTooFarAhead(long due, long wall) {
			long first = next(wall);
			if (first >= due) {
				return false;
			}
			long interval = Math.min(next(first) - first, MAX_CORRECTION);
			return next(wall + Math.max(MIN_CORRECTION, Math.min(3 * interval, MAX_CORRECTION))) < due;
		}

		@Override
		public String toString() {
			return this.text;
		}

		/** Two wall times between which nothing is due. */
		private record Gap(long after, long next) {
		}

	}

}
