package dev.sm.internal.handler;

import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

import dev.sm.handler.ShardScheduled;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.FixedDelayTask;
import org.springframework.scheduling.config.FixedRateTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.PeriodicTrigger;
import org.springframework.util.StringUtils;

/**
 * Schedule of a {@link ShardScheduled} method. Immutable.
 *
 * @param cron the cron expression, or {@code null} if the runs are periodic
 * @param period the time between runs; zero with {@code cron}
 * @param fixedRate whether the period counts from start to start
 * @param initialDelay the time to the first run, or {@code null} to spread first runs
 * over the period
 */
record Schedule(@Nullable CronTrigger cron, Duration period, boolean fixedRate, @Nullable Duration initialDelay) {

	/**
	 * Creates a schedule from an annotation.
	 * @return the schedule, or {@code null} if it is disabled
	 * @throws IllegalArgumentException if the annotation is invalid, with the reason
	 */
	static @Nullable Schedule of(ShardScheduled annotation, UnaryOperator<@Nullable String> resolver) {
		TimeUnit unit = annotation.timeUnit();
		String cron = resolver.apply(annotation.cron());
		Duration delay = duration(annotation.fixedDelay(), annotation.fixedDelayString(), unit, resolver);
		Duration rate = duration(annotation.fixedRate(), annotation.fixedRateString(), unit, resolver);
		Duration initial = duration(annotation.initialDelay(), annotation.initialDelayString(), unit, resolver);
		boolean hasCron = StringUtils.hasText(cron);
		if ((hasCron ? 1 : 0) + ((delay != null) ? 1 : 0) + ((rate != null) ? 1 : 0) != 1) {
			throw new IllegalArgumentException("must have exactly one of 'cron', 'fixedDelay' and 'fixedRate'");
		}
		if (cron != null && hasCron) {
			if (initial != null) {
				throw new IllegalArgumentException("must not have 'initialDelay' beside 'cron'");
			}
			return ScheduledTaskRegistrar.CRON_DISABLED.equals(cron) ? null
					: new Schedule(cron(cron, resolver.apply(annotation.zone())), Duration.ZERO, false, null);
		}
		Duration period = (rate != null) ? rate : (delay != null) ? delay : Duration.ZERO;
		if (period.toMillis() <= 0) {
			throw new IllegalArgumentException("must have a period of 1 ms or more (was " + period + ")");
		}
		return new Schedule(null, period, rate != null, initial);
	}

	private static CronTrigger cron(String cron, @Nullable String zone) {
		return StringUtils.hasText(zone) ? new CronTrigger(cron, ZoneId.of(zone)) : new CronTrigger(cron);
	}

	private static @Nullable Duration duration(long value, String text, TimeUnit unit,
			UnaryOperator<@Nullable String> resolver) {
		String resolved = resolver.apply(text);
		if (!StringUtils.hasText(resolved)) {
			return (value >= 0) ? Duration.of(value, unit.toChronoUnit()) : null;
		}
		if (value >= 0) {
			throw new IllegalArgumentException("must not have a time both as a number and as a string");
		}
		return DurationFormatterUtils.detectAndParse(resolved, DurationFormat.Unit.fromChronoUnit(unit.toChronoUnit()));
	}

	/**
	 * Creates the trigger for the runs of a shard. The first runs are spread over the
	 * period by the shards' ids, so that the next owner of a shard continues at the same
	 * pace.
	 * @return the trigger, for one owner's runs
	 */
	Trigger trigger(Shard shard, Clock clock) {
		if (this.cron != null) {
			return this.cron;
		}
		PeriodicTrigger trigger = new PeriodicTrigger(this.period);
		trigger.setFixedRate(this.fixedRate);
		trigger.setInitialDelay((this.initialDelay != null) ? this.initialDelay : phase(shard, clock));
		return trigger;
	}

	private Duration phase(Shard shard, Clock clock) {
		long mixed = ((shard.service() + '/' + shard.id()).hashCode() * 0x9E3779B97F4A7C15L) >>> 16;
		return Duration.ofMillis(Math.floorMod(mixed - clock.millis(), this.period.toMillis()));
	}

	/** The task that Spring's actuator endpoint shows. */
	Task task(Runnable runnable) {
		if (this.cron != null) {
			return new CronTask(runnable, this.cron);
		}
		Duration initial = (this.initialDelay != null) ? this.initialDelay : Duration.ZERO;
		return this.fixedRate ? new FixedRateTask(runnable, this.period, initial)
				: new FixedDelayTask(runnable, this.period, initial);
	}

}
