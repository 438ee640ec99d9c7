package dev.sm.internal.job;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.job.machine.Job;
import dev.sm.internal.job.machine.Schedule;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Evaluates the schedules of a service's jobs for each of its shards. An expression that
 * fails is evaluated again until it succeeds. Thread-safe.
 */
final class ShardSchedules {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	/**
	 * How often a failed expression is evaluated again. Its failure may be temporary, as
	 * when it reads from a database that is down.
	 */
	private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

	private final List<JobMethod> methods;

	private final BackgroundScheduler scheduler;

	private final BiConsumer<Shard, Function<Job, Schedule>> onChanged;

	private final Set<Shard> failed = ConcurrentHashMap.newKeySet();

	private final AtomicBoolean pollingStarted = new AtomicBoolean();

	ShardSchedules(List<JobMethod> methods, BackgroundScheduler scheduler,
			BiConsumer<Shard, Function<Job, Schedule>> onChanged) {
		this.methods = methods;
		this.scheduler = scheduler;
		this.onChanged = onChanged;
	}

	/**
	 * Evaluates the schedules of a new shard. This may block.
	 * @param onEvaluated receives the first schedules, before any change is reported
	 */
	void add(Shard shard, BiConsumer<Shard, Function<Job, Schedule>> onEvaluated) {
		Evaluation evaluation = evaluate(shard, Level.ERROR);
		onEvaluated.accept(shard, evaluation);
		if (evaluation.failed()) {
			this.failed.add(shard);
			if (this.pollingStarted.compareAndSet(false, true)) {
				this.scheduler.repeat(RETRY_INTERVAL, () -> this.failed.forEach(this::retry));
			}
		}
	}

	void remove(Shard shard) {
		this.failed.remove(shard);
	}

	private void retry(Shard shard) {
		Evaluation evaluation = evaluate(shard, Level.DEBUG);
		if (!evaluation.failed()) {
			this.failed.remove(shard);
		}
		this.onChanged.accept(shard, evaluation);
	}

	private Evaluation evaluate(Shard shard, Level level) {
		Map<Job, Schedule> schedules = new HashMap<>();
		for (JobMethod method : this.methods) {
			try {
				schedules.put(method.job(), method.schedules().of(shard));
			}
			catch (RuntimeException | Error ex) {
				logger.atLevel(level)
					.setCause(ex)
					.log("The 'shardSchedule' of {} is invalid for shard '{}', so the job does not run for it. "
							+ "It must give a cron expression, a duration, \"-\" or null", method, shard.id());
			}
		}
		return new Evaluation(schedules, schedules.size() < this.methods.size());
	}

	/**
	 * The schedules of one shard. A job whose expression has failed has no entry.
	 */
	private record Evaluation(Map<Job, Schedule> schedules, boolean failed) implements Function<Job, Schedule> {

		@Override
		public Schedule apply(Job job) {
			return this.schedules.getOrDefault(job, Schedule.Off.INVALID);
		}

	}

}
