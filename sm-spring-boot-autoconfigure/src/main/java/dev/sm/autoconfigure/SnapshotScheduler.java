package dev.sm.autoconfigure;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.task.SimpleAsyncTaskSchedulerBuilder;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

/**
 * Scheduler for the snapshots of shard handlers, created when the first one needs it. It
 * is not a bean itself, so that {@code @Scheduled} methods keep their scheduler.
 */
final class SnapshotScheduler implements Supplier<TaskScheduler>, AutoCloseable {

	private final ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders;

	private @Nullable SimpleAsyncTaskScheduler scheduler;

	SnapshotScheduler(ObjectProvider<SimpleAsyncTaskSchedulerBuilder> builders) {
		this.builders = builders;
	}

	/** Uses Boot's builder, which knows whether to use virtual threads. */
	@Override
	public synchronized TaskScheduler get() {
		if (this.scheduler == null) {
			this.scheduler = this.builders.getIfAvailable(SimpleAsyncTaskSchedulerBuilder::new)
				.threadNamePrefix("sm-snapshot-")
				.build();
		}
		return this.scheduler;
	}

	@Override
	public synchronized void close() {
		if (this.scheduler != null) {
			this.scheduler.close();
		}
	}

}
