package dev.sm.internal.handler;

import java.util.List;

import dev.sm.shard.Shard;

/**
 * Scheduled methods of a handler for one shard, from its add to its drop.
 *
 * @param stopTimeout how long a drop waits for runs in progress, in nanoseconds
 */
record ShardTasks(List<ShardTask> tasks, long stopTimeout) {

	static final ShardTasks NONE = new ShardTasks(List.of(), 0);

	static ShardTasks start(List<ScheduledMethod> methods, Shard shard, Scheduling scheduling) {
		ShardTasks tasks = new ShardTasks(
				methods.stream().map((method) -> new ShardTask(method, shard, scheduling)).toList(),
				scheduling.stopTimeout().toNanos());
		try {
			tasks.tasks.forEach(ShardTask::start);
		}
		catch (RuntimeException ex) {
			tasks.stop();
			throw ex;
		}
		return tasks;
	}

	/** Cancels all further runs, and waits for those in progress. */
	void stop() {
		this.tasks.forEach(ShardTask::cancel);
		long left = this.stopTimeout;
		for (ShardTask task : this.tasks) {
			left = task.awaitEnd(left);
		}
	}

}
