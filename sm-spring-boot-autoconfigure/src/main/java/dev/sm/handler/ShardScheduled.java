package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.TimeUnit;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Annotation for a method of a {@link ShardHandler} that runs on a schedule for each
 * shard, on its owner. Exactly one of {@link #cron()}, {@link #fixedDelay()} and
 * {@link #fixedRate()} must be set, or the corresponding string attribute. The attributes
 * have the same meaning as in Spring's {@code @Scheduled}.
 * <p>
 * The method takes a {@link dev.sm.shard.Shard}, its id as a {@code String}, or nothing,
 * and must not be private. Runs for one shard never overlap; runs for different shards
 * do. Before a shard is dropped, a run in progress may end. It is interrupted if it takes
 * almost as long as {@code sm.shards.handler-timeout}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface ShardScheduled {

	/**
	 * Returns the cron expression in Spring's format, with seconds.
	 * @return the expression, which may have placeholders; {@code "-"} for never
	 */
	String cron() default "";

	/**
	 * The time zone of {@link #cron()}.
	 * @return its id, which may have placeholders; that of the server by default
	 */
	String zone() default "";

	/**
	 * The time between the end of a run and the start of the next one.
	 * @return the time in {@link #timeUnit()}
	 */
	long fixedDelay() default -1;

	/**
	 * The time between the end of a run and the start of the next one.
	 * @return a number in {@link #timeUnit()}, or a duration such as {@code 10s} or
	 * {@code PT10S}; may have placeholders
	 */
	String fixedDelayString() default "";

	/**
	 * The time between the starts of two runs.
	 * @return the time in {@link #timeUnit()}
	 */
	long fixedRate() default -1;

	/**
	 * The time between the starts of two runs.
	 * @return a number in {@link #timeUnit()}, or a duration such as {@code 10s} or
	 * {@code PT10S}; may have placeholders
	 */
	String fixedRateString() default "";

	/**
	 * The time between adding a shard and its first run. By default the first runs of an
	 * instance's shards are spread over the period.
	 * @return the time in {@link #timeUnit()}
	 */
	long initialDelay() default -1;

	/**
	 * The time between adding a shard and its first run.
	 * @return a number in {@link #timeUnit()}, or a duration such as {@code 10s} or
	 * {@code PT10S}; may have placeholders
	 */
	String initialDelayString() default "";

	/**
	 * The unit of all times.
	 * @return the unit
	 */
	TimeUnit timeUnit() default TimeUnit.MILLISECONDS;

	/**
	 * Returns the policy for a run of {@link #cron()} that was due after a crash, while
	 * the shard had no owner. If a run is due during a planned handoff, the next owner
	 * always does it.
	 * @return the policy
	 */
	Missed missed() default Missed.RUN_ONCE;

	/** Policy for missed runs. */
	enum Missed {

		/**
		 * Missed runs are skipped: no run ever happens twice.
		 */
		SKIP,

		/**
		 * One run replaces all missed ones. A run that the crash has interrupted is
		 * repeated.
		 */
		RUN_ONCE

	}

}
