package dev.sm.job;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.TimeUnit;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks a job: a method of any singleton bean that runs on a schedule. Set one of
 * {@link #cron()}, {@link #fixedDelay()} and {@link #fixedRate()}, or the variant of it
 * that takes a string. They have the same meaning as in Spring's {@code @Scheduled}, but
 * sm stores the schedule. So it goes on after a restart, or when the job moves to another
 * instance, and an overdue run starts immediately.
 *
 * <pre>
 * &#64;ShardScheduled(name = "invoices", cron = "0 0 3 * * *")
 * void sendInvoices() {
 *     // runs at 3:00 on one instance
 * }
 * </pre>
 *
 * A method without a shard parameter is a <em>single job</em>, which runs once among all
 * instances. A method that takes a {@link dev.sm.shard.Shard}, or its id as a
 * {@code String}, {@code long} or {@code UUID}, runs for each shard on its owner. The
 * shards are those of the bean's {@link dev.sm.handler.ShardHandler}, or else those of
 * {@code sm.service}. Either kind may also take a {@link JobRun}.
 * <p>
 * Two runs of a job for one shard never overlap. Before sm moves a shard, it waits for
 * the run to end. A shutdown waits almost as long as
 * {@code spring.lifecycle.timeout-per-shutdown-phase}, and then interrupts it. An
 * instance also loses its shards if it cannot reach the coordination store, through which
 * instances agree on owners. It then interrupts their runs. Only a run that has already
 * lasted a second may go on for about a minute, and the next owner waits for it. To keep
 * a run that ignores the interrupt from writing, use {@code FencedTransactions}.
 * <p>
 * A run is done if the method returns normally, was not interrupted, and no other owner
 * has begun it. A run that was <em>cut off</em>, by a crash or the loss of its shard, is
 * repeated, until that has happened three times in a row. After the second and third
 * time, the job waits a minute, because the run may be what ends its process. A run that
 * is done may be repeated too, if it ended in the last second before a crash, or while
 * the coordination store was unavailable. If the method returns a future or a publisher,
 * the run lasts until that completes, and an interrupt cancels it. Work that goes on
 * after it was cancelled is no longer part of the run.
 * <p>
 * A run that continues after the loss of its shard is repeated if it throws an exception.
 * It is also repeated if it returns normally after any thread has learned of the loss,
 * from {@code Shard.held()} or from a {@code ShardNotHeldException}, because work may be
 * left. So do not check ownership through {@code ShardManager} or {@code ShardRouter},
 * where sm would not notice that the run has stopped early.
 * <p>
 * Spring's {@code TaskScheduler} rejects new tasks as soon as a shutdown begins. A run
 * that throws an exception for that reason is an ordinary failure, so do the work in the
 * job itself, or set {@link #retries()}.
 * <p>
 * A release that changes the schedule applies it as soon as one of its instances owns the
 * job's shard. Times of day come from the application's {@link java.time.Clock} bean, if
 * it has one.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface ShardScheduled {

	/**
	 * The cron expression in Spring's format, with seconds. A time that passes during a
	 * run is skipped. When daylight saving time begins or ends, a fixed time of day runs
	 * once, and a job that runs every hour or more often keeps its rhythm.
	 * @return the expression, which may have placeholders; {@code "-"} for never on this
	 * instance
	 */
	String cron() default "";

	/**
	 * The time zone of {@link #cron()}.
	 * @return its id, which may have placeholders; that of the clock by default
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
	 * The time between the starts of two runs. One run replaces all that are late.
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
	 * The time to the very first run for a shard; none by default. It does not apply
	 * again when the shard moves, or after a restart. Without a period, that run is the
	 * only one.
	 * @return the time in {@link #timeUnit()}
	 */
	long initialDelay() default -1;

	/**
	 * The time to the very first run for a shard.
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
	 * A SpEL expression that gives a shard its own schedule, such as {@code "task()"}.
	 * Its root is the {@link dev.sm.shard.Shard}, and it may refer to beans. It is
	 * evaluated when an instance adds the shard, and when the shard's
	 * {@linkplain dev.sm.shard.Shard#task() task} changes.
	 * <p>
	 * The result is a cron expression with an optional zone at its end
	 * ({@code 0 0 3 * * * Europe/Berlin}), a duration ({@code 10m}), {@code "-"} for
	 * never, or {@code null} for the schedule of the other attributes. A duration is a
	 * fixed delay, unless the annotation has a fixed rate. With any other result, the job
	 * does not run for that shard, and shows as failing there.
	 * @return the expression, without <code>#{}</code>; may have placeholders
	 */
	String shardSchedule() default "";

	/**
	 * The name of the job, which is unique in the application. Progress is stored under
	 * it, so set it to keep a job's history when you rename its class or method.
	 * <p>
	 * sm detects a rename by the names of earlier releases, which are in the coordination
	 * store. After the store has lost its data, the rollback of a replaced job therefore
	 * needs {@code sm.removed-names} too.
	 * @return the name, which may have placeholders; by default {@code Class.method}, or
	 * {@code bean.method} if the class has several beans
	 */
	String name() default "";

	/**
	 * The maximum number of concurrent runs of this job on an instance. Other shards wait
	 * their turn. The default leaves most of a default connection pool to other work.
	 * Runs that ignore their interrupt or have lost their shard do not count, up to four
	 * times this number in all.
	 * @return 1 or more
	 */
	int concurrency() default 4;

	/**
	 * The maximum number of concurrent runs of this job on an instance, in place of
	 * {@link #concurrency()}.
	 * @return a number; may have placeholders
	 */
	String concurrencyString() default "";

	/**
	 * The time after which a run is interrupted and counts as failed; no limit by
	 * default. The next run for its shard starts only after the method has returned. It
	 * also shortens the time for which the next owner waits after the loss of a host.
	 * @return the time in {@link #timeUnit()}
	 */
	long timeout() default -1;

	/**
	 * The time after which a run is interrupted and counts as failed.
	 * @return a number in {@link #timeUnit()}, or a duration such as {@code 10s} or
	 * {@code PT10S}; may have placeholders
	 */
	String timeoutString() default "";

	/**
	 * How often a failed run is repeated, also after a restart. The delay doubles from 1
	 * second to 5 minutes, and ends at the next scheduled time. A run that was cut off
	 * uses no retry.
	 * @return 0 or more
	 */
	int retries() default 0;

	/**
	 * The policy for runs that were cut off, or were due while the shard had no owner. If
	 * a run is due while sm moves the shard from one running instance to another, the
	 * next owner always does it.
	 * @return the policy
	 */
	Missed missed() default Missed.RUN_ONCE;

	/** Policy for missed runs. */
	enum Missed {

		/**
		 * Missed runs are skipped, and no run ever happens twice. For that, a run starts
		 * only after the coordination store has recorded it.
		 */
		SKIP,

		/** One run replaces all missed ones. A run that was cut off is repeated. */
		RUN_ONCE

	}

}
