package dev.sm.internal.handler;

import dev.sm.handler.ShardScheduled;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.support.DefaultScheduledTaskObservationConvention;
import org.springframework.scheduling.support.ScheduledTaskObservationContext;
import org.springframework.scheduling.support.ScheduledTaskObservationConvention;
import org.springframework.scheduling.support.ScheduledTaskObservationDocumentation;

/**
 * Method with {@link ShardScheduled}. It creates the same observations as Spring does for
 * its own scheduled methods. Thread-safe.
 */
final class ScheduledMethod {

	private static final ScheduledTaskObservationConvention CONVENTION = new DefaultScheduledTaskObservationConvention();

	/** Passes the run for a shard through Spring's task, which takes no argument. */
	private static final ThreadLocal<Runnable> current = new ThreadLocal<>();

	private final HandlerMethod method;

	private final Schedule schedule;

	private final boolean runsMissed;

	/** The task for Spring's endpoint, which has the result of the last run. */
	private final Task task;

	ScheduledMethod(HandlerMethod method, Schedule schedule, ShardScheduled.Missed missed) {
		this.method = method;
		this.schedule = schedule;
		this.runsMissed = missed == ShardScheduled.Missed.RUN_ONCE;
		this.task = schedule.task(new Runnable() {
			@Override
			public void run() {
				current.get().run();
			}

			@Override
			public String toString() {
				return method.name();
			}
		});
	}

	Schedule schedule() {
		return this.schedule;
	}

	boolean runsMissed() {
		return this.runsMissed;
	}

	Task task() {
		return this.task;
	}

	void run(Shard shard, ObservationRegistry registry) {
		current.set(() -> observe(shard, registry));
		try {
			this.task.getRunnable().run();
		}
		finally {
			current.remove();
		}
	}

	private void observe(Shard shard, ObservationRegistry registry) {
		ScheduledTaskObservationContext context = new ScheduledTaskObservationContext(this.method.bean(),
				this.method.method());
		ScheduledTaskObservationDocumentation.TASKS_SCHEDULED_EXECUTION
			.observation(null, CONVENTION, () -> context, registry)
			.observe(() -> {
				this.method.run(shard);
				context.setComplete(true);
			});
	}

	@Override
	public String toString() {
		return this.method.name();
	}

}
