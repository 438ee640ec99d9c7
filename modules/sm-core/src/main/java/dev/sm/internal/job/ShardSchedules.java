package dev.sm.internal.job;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;

import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.job.machine.Job;
import dev.sm.internal.job.machine.Schedule;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Evaluates the schedules of a service's jobs for each of its shards. It polls the
 * shards' tasks, and evaluates again when one changes, because a {@code shardSchedule}
 * expression may depend on it. Thread-safe.
 */
final class ShardSchedules {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

	/**
	 * When a failed expression is evaluated again. Its failure may be temporary, as when
	 * it reads from a database that is down.
	 */
	private static final long RETRY_DELAY = Duration.ofSeconds(10).toNanos();

	private final List<JobMethod> methods;

	private final Ticker ticker;

	private final BiConsumer<Shard, Function<Job, Schedule>> onChanged;

	private final Map<Shard, Evaluation> evaluations = new ConcurrentHashMap<>();

	private final AtomicBoolean pollingStarted = new AtomicBoolean();

	ShardSchedules(List<JobMethod> methods, Ticker ticker, BiConsumer<Shard, Function<Job, Schedule>> onChanged) {
		this.methods = methods;
		this.ticker = ticker;
		this.onChanged = onChanged;
	}

	/**
	 * Evaluates the schedules of a new shard, and begins to watch it. This may block.
	 * @param onEvaluated receives the first schedules, before any change is reported
	 */
	void add(Shard shard, BiConsumer<Shard, Function<Job, Schedule>> onEvaluated) {
		Evaluation evaluation = evaluate(shard, Level.ERROR);
		onEvaluated.accept(shard, evaluation);
		if (this.methods.stream().anyMatch((method) -> method.schedules().hasShardSchedule())) {
			this.evaluations.put(shard, evaluation);
			if (this.pollingStarted.compareAndSet(false, true)) {
				this.ticker.repeat(CHECK_INTERVAL, () -> this.evaluations.forEach(this::check));
			}
		}
	}

	void remove(Shard shard) {
		this.evaluations.remove(shard);
	}

	private void check(Shard shard, Evaluation last) {
		boolean sameTask = Objects.equals(shard.task(), last.task());
		if (!sameTask || this.ticker.nanoTime() >= last.retryAt()) {
			Evaluation evaluation = evaluate(shard, sameTask ? Level.DEBUG : Level.ERROR);
			this.evaluations.replace(shard, evaluation);
			this.onChanged.accept(shard, evaluation);
		}
	}

	private Evaluation evaluate(Shard shard, Level level) {
		String task = shard.task();
		Map<Job, Schedule> schedules = new HashMap<>();
		long retryAt = Long.MAX_VALUE;
		for (JobMethod method : this.methods) {
			try {
				schedules.put(method.job(), method.schedules().of(shard));
			}
			catch (RuntimeException | Error ex) {
				retryAt = this.ticker.nanoTime() + RETRY_DELAY;
				logger.atLevel(level)
					.setCause(ex)
					.log("The 'shardSchedule' of {} is invalid for shard '{}', so the job does not run for it. "
							+ "It must give a cron expression, a duration, \"-\" or null", method, shard.id());
			}
		}
		return new Evaluation(task, schedules, retryAt);
	}

	/**
	 * The schedules of one shard. A job whose expression has failed has no entry.
	 *
	 * @param task the shard's task at the time of the evaluation
	 * @param retryAt when to evaluate again after a failure, or {@code Long.MAX_VALUE}
	 */
	private record Evaluation(@Nullable String task, Map<Job, Schedule> schedules,
			long retryAt) implements Function<Job, Schedule> {

		@Override
		public Schedule apply(Job job) {
			return this.schedules.getOrDefault(job, Schedule.Off.INVALID);
		}

	}

}
