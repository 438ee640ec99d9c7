package dev.sm.internal.job;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.internal.job.machine.Schedule;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.job.machine.Schedule.Periodic.Kind;
import dev.sm.internal.job.machine.Time;
import dev.sm.internal.ownership.Expressions;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/**
 * Parses the schedule attributes of one {@link ShardScheduled} annotation, and gives each
 * shard its {@link Schedule}. For an invalid value, all methods throw a
 * {@link RuntimeException} that says why. Thread-safe.
 */
final class Schedules {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private final ConfigurableBeanFactory beans;

	private final TimeUnit unit;

	private final ZoneId zone;

	private final Duration initialDelay;

	private final Kind kind;

	/** The schedule of the shards for which {@link #perShard} gives none. */
	private final Schedule defaultSchedule;

	/** The annotation's {@code shardSchedule} expression, if it has one. */
	private final @Nullable Expression perShard;

	Schedules(ShardScheduled annotation, ConfigurableBeanFactory beans, ZoneId defaultZone) {
		this.beans = beans;
		this.unit = annotation.timeUnit();
		String zone = resolve(annotation.zone());
		this.zone = zone.isEmpty() ? defaultZone : zone(zone);
		String perShard = Objects.requireNonNullElse(beans.resolveEmbeddedValue(annotation.shardSchedule()), "");
		this.perShard = perShard.isBlank() ? null : expression(perShard, beans);
		String cron = resolve(annotation.cron());
		Duration delay = duration("fixedDelay", annotation.fixedDelay(), annotation.fixedDelayString());
		Duration rate = duration("fixedRate", annotation.fixedRate(), annotation.fixedRateString());
		Duration initial = duration("initialDelay", annotation.initialDelay(), annotation.initialDelayString());
		long given = Stream.of(!cron.isEmpty(), delay != null, rate != null).filter(Boolean::booleanValue).count();
		boolean neverDue = given == 0 && initial == null && this.perShard == null;
		if (given > 1 || neverDue) {
			throw new IllegalArgumentException("it must have exactly one of 'cron', 'fixedDelay' and 'fixedRate'");
		}
		Assert.isTrue(cron.isEmpty() || initial == null, "it must not have 'initialDelay' beside 'cron'");
		if (!zone.isEmpty() && annotation.cron().isEmpty() && this.perShard == null) {
			throw new IllegalArgumentException("'zone' has no effect without 'cron'; remove it");
		}
		this.initialDelay = Objects.requireNonNullElse(initial, Duration.ZERO);
		this.kind = (rate != null) ? Kind.FIXED_RATE : Kind.FIXED_DELAY;
		Duration period = (rate != null) ? rate : delay;
		if (period != null) {
			this.defaultSchedule = periodic(period);
		}
		else if (!cron.isEmpty()) {
			this.defaultSchedule = cron(cron, this.zone);
		}
		else {
			this.defaultSchedule = (this.perShard != null) ? Schedule.Off.DISABLED
					: new Periodic(Kind.ONCE, Duration.ZERO, this.initialDelay);
		}
	}

	private static Expression expression(String text, ConfigurableBeanFactory beans) {
		try {
			return Expressions.parse(text, Shard.class, beans);
		}
		catch (ParseException ex) {
			throw new IllegalArgumentException(
					"'shardSchedule' must be an expression without '#{...}', such as task(): " + ex.getMessage(), ex);
		}
	}

	/**
	 * Whether the annotation has an expression that can give each shard its own schedule.
	 */
	boolean hasShardSchedule() {
		return this.perShard != null;
	}

	/** Whether the {@code shardSchedule} expression mentions the shard's task. */
	boolean readsTask() {
		return this.perShard != null && this.perShard.getExpressionString().matches("(?s).*\\btask\\b.*");
	}

	boolean mayBeAmong(Set<Long> fingerprints) {
		return this.perShard != null || fingerprints.contains(this.defaultSchedule.fingerprint());
	}

	/** Whether the job is switched off for all shards. */
	boolean isDisabled() {
		return this.perShard == null && this.defaultSchedule == Schedule.Off.DISABLED;
	}

	/** Returns the schedule of a shard. This may call the application's beans. */
	Schedule of(Shard shard) {
		if (this.perShard == null) {
			return this.defaultSchedule;
		}
		StandardEvaluationContext context = new StandardEvaluationContext(shard);
		context.setBeanResolver(new BeanFactoryResolver(this.beans));
		String text = Objects.toString(this.perShard.getValue(context), "").strip();
		if (text.isEmpty()) {
			return this.defaultSchedule;
		}
		if (text.matches("\\d+") && this.unit == TimeUnit.MILLISECONDS) {
			throw new IllegalArgumentException(
					"'" + text + "' has no unit; write it as '" + text + "s' or '" + text + "h'");
		}
		int fields = StringUtils.tokenizeToStringArray(text, " ").length;
		boolean macro = text.startsWith("@");
		if (fields == (macro ? 2 : 7)) {
			int last = text.lastIndexOf(' ');
			return cron(text.substring(0, last), zone(text.substring(last + 1)));
		}
		boolean cron = macro || text.equals(Scheduled.CRON_DISABLED) || (fields > 1 && !isDuration(text));
		return cron ? cron(text, this.zone) : periodic(parse("shardSchedule", text));
	}

	/** Tells a duration with spaces, such as {@code 1h 30m}, from a cron expression. */
	private static boolean isDuration(String text) {
		return text.matches("(\\d+[a-z]+ *)+");
	}

	private static Schedule cron(String cron, ZoneId zone) {
		Schedule schedule = cron.equals(Scheduled.CRON_DISABLED) ? Schedule.Off.DISABLED
				: new Schedule.Cron(cron, zone);
		// Only warn, because an expression that never matches, such as one for 31
		// February, is a common way to switch a job off.
		if (schedule instanceof Schedule.Cron times && times.next(Instant.EPOCH).equals(Time.WALL_NEVER)) {
			logger.warn("The cron expression '{}' has no time, so its job is never due. "
					+ "If that is intended, write \"-\"", cron);
		}
		return schedule;
	}

	private static ZoneId zone(String id) {
		// Pad the hour of GMT+8:00, which @Scheduled accepts but ZoneId rejects.
		return ZoneId.of(id.replaceFirst("(?<=^GMT[+-])(?=\\d:?\\d\\d$)", "0"), ZoneId.SHORT_IDS);
	}

	private Schedule periodic(Duration period) {
		Assert.isTrue(period.toMillis() >= 1, () -> "the period must be 1 ms or more (was " + period + ")");
		return new Periodic(this.kind, period, this.initialDelay);
	}

	/** Reads a pair of attributes such as {@code timeout} and {@code timeoutString}. */
	@Nullable Duration duration(String name, long number, String text) {
		String resolved = resolve(text);
		Assert.isTrue(number >= -1, () -> "'" + name + "' must not be negative (was " + number + ")");
		if (number >= 0 && !resolved.isEmpty()) {
			throw new IllegalArgumentException("it must not have both '" + name + "' and '" + name + "String'");
		}
		if (number >= 0) {
			return capped(Duration.ofNanos(this.unit.toNanos(number)));
		}
		return resolved.isEmpty() ? null : parse(name + "String", resolved);
	}

	private Duration parse(String name, String text) {
		Assert.isTrue(!text.equals(Scheduled.CRON_DISABLED),
				() -> "'" + name + "' must be a duration; only 'cron' takes '-'");
		Duration duration = DurationFormatterUtils.detectAndParse(text,
				DurationFormat.Unit.fromChronoUnit(this.unit.toChronoUnit()));
		Assert.isTrue(!duration.isNegative(), () -> "'" + name + "' must not be negative (was '" + text + "')");
		return capped(duration);
	}

	/**
	 * Caps a duration so that later arithmetic cannot overflow. Applications often write
	 * {@code Long.MAX_VALUE} to mean "never again".
	 */
	private static Duration capped(Duration duration) {
		return (duration.compareTo(Time.MAX_DURATION) > 0) ? Time.MAX_DURATION : duration;
	}

	/** Resolves placeholders and expressions, as Spring does for {@code @Scheduled}. */
	String resolve(String text) {
		return Objects.requireNonNullElse(new EmbeddedValueResolver(this.beans).resolveStringValue(text), "").strip();
	}

}
