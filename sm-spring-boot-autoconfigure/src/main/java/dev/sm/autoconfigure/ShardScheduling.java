package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import dev.sm.internal.handler.Scheduling;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.task.SimpleAsyncTaskSchedulerBuilder;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.FixedDelayTask;
import org.springframework.scheduling.config.FixedRateTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;

/**
 * Scheduler for the scheduled methods of shard handlers, created when the first one needs
 * it. It is not a bean, so that the application's own {@code @Scheduled} methods keep
 * their scheduler. It reports the methods to the actuator.
 */
final class ShardScheduling implements ScheduledTaskHolder, DisposableBean {

	private final ShardingRuntime runtime;

	private final OwnedServices services;

	private final ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders;

	private final ObjectProvider<ObservationRegistry> observations;

	private final Set<ScheduledTask> tasks = new LinkedHashSet<>();

	private @Nullable SimpleAsyncTaskScheduler scheduler;

	ShardScheduling(ShardingRuntime runtime, OwnedServices services,
			ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders,
			ObjectProvider<ObservationRegistry> observations) {
		this.runtime = runtime;
		this.services = services;
		this.builders = builders;
		this.observations = observations;
	}

	/** Uses Boot's builder, which knows whether to use virtual threads. */
	synchronized SimpleAsyncTaskScheduler scheduler() {
		if (this.scheduler == null) {
			this.scheduler = this.builders.getIfAvailable(SimpleAsyncTaskSchedulerBuilder::new)
				.threadNamePrefix("sm-scheduled-")
				.build();
		}
		return this.scheduler;
	}

	/**
	 * The settings for a service. A drop waits for a running method as long as there is
	 * time left to interrupt it.
	 */
	Scheduling of(String service) {
		Duration timeout = this.services.settings()
			.stream()
			.filter((settings) -> settings.service().equals(service))
			.map(ServiceSettings::handlerTimeout)
			.findFirst()
			.orElseThrow();
		return new Scheduling(scheduler(), this.observations.getIfUnique(() -> ObservationRegistry.NOOP),
				this.runtime.runs(service), timeout.multipliedBy(9).dividedBy(10));
	}

	void show(List<Task> scheduled) {
		ScheduledTaskRegistrar registrar = new ScheduledTaskRegistrar();
		for (Task task : scheduled) {
			ScheduledTask shown = (task instanceof CronTask cron) ? registrar.scheduleCronTask(cron)
					: (task instanceof FixedRateTask rate) ? registrar.scheduleFixedRateTask(rate)
							: (task instanceof FixedDelayTask delay) ? registrar.scheduleFixedDelayTask(delay) : null;
			if (shown != null) {
				this.tasks.add(shown);
			}
		}
	}

	@Override
	public Set<ScheduledTask> getScheduledTasks() {
		return this.tasks;
	}

	@Override
	public synchronized void destroy() {
		if (this.scheduler != null) {
			this.scheduler.close();
		}
	}

}
