package dev.sm.handler;

import java.time.Duration;
import java.util.concurrent.ScheduledFuture;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.TaskScheduler;

/** Periodic snapshots of one shard's state, from its add to its drop. Thread-safe. */
final class ShardSnapshots implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(OnShardSnapshot.class);

	private final Shard shard;

	private final Snapshot snapshot;

	private @Nullable ScheduledFuture<?> runs;

	private boolean stopped;

	ShardSnapshots(Shard shard, Snapshot snapshot) {
		this.shard = shard;
		this.snapshot = snapshot;
	}

	synchronized void start(TaskScheduler scheduler, Duration interval) {
		this.runs = scheduler.scheduleWithFixedDelay(this, interval);
	}

	@Override
	public synchronized void run() {
		if (this.stopped || !this.shard.held()) {
			return;
		}
		try {
			this.snapshot.take(this.shard);
		}
		catch (Exception ex) {
			logger.warn("Could not save a snapshot of shard '{}' of service '{}'. Retrying later", this.shard.id(),
					this.shard.service(), ex);
		}
	}

	/** Waits for a snapshot in progress, and takes no further one. */
	synchronized void stop() {
		this.stopped = true;
		if (this.runs != null) {
			this.runs.cancel(false);
		}
	}

	/** Callback that takes one snapshot. */
	interface Snapshot {

		void take(Shard shard) throws Exception;

	}

}
