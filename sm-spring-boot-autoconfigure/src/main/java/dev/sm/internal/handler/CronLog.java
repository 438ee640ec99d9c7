package dev.sm.internal.handler;

import java.time.Instant;

import dev.sm.handler.ShardScheduled;
import dev.sm.internal.ownership.RunLog;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log of completed cron runs, for the next owner of a shard. If missed runs are repeated,
 * it records each completed run, so that one that a crash has interrupted runs again. If
 * not, it records only planned handoffs, so that no run ever happens twice. It has no
 * effect for periodic runs.
 */
final class CronLog {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private final boolean cron;

	private final boolean runsMissed;

	private final String task;

	private final Shard shard;

	private final RunLog runs;

	private Instant doneUntil = Instant.MIN;

	CronLog(ScheduledMethod method, Shard shard, RunLog runs) {
		this.cron = method.schedule().cron() != null;
		this.runsMissed = method.runsMissed();
		this.task = method.toString();
		this.shard = shard;
		this.runs = runs;
	}

	/**
	 * Continues the log of the last owner, which can no longer write.
	 * @return the time up to which no run is missing, or {@code null} if that is now
	 */
	@Nullable Instant begin(Instant now) {
		if (!this.cron) {
			return null;
		}
		RunLog.Entry entry = this.runs.read(this.shard, this.task);
		boolean resumes = entry != null && (this.runsMissed || entry.handedOver());
		this.doneUntil = (entry != null && resumes) ? entry.doneUntil() : now;
		this.runs.write(this.shard, this.task, new RunLog.Entry(this.doneUntil, false));
		return resumes ? this.doneUntil : null;
	}

	/**
	 * Records a completed run.
	 * @param until the time up to which no run is missing now
	 * @param complete whether it was not interrupted
	 */
	void ran(Instant until, boolean complete) {
		if (this.cron && (complete || !this.runsMissed)) {
			this.doneUntil = until;
			if (this.runsMissed) {
				write(false);
			}
		}
	}

	/** Records that the shard is dropped gracefully. */
	void handOver() {
		if (this.cron && !this.runsMissed) {
			write(true);
		}
	}

	private void write(boolean handedOver) {
		try {
			this.runs.write(this.shard, this.task, new RunLog.Entry(this.doneUntil, handedOver));
		}
		catch (ShardNotHeldException | ShardManagerException ex) {
			logger.warn("The next owner of shard '{}' may miss or repeat a run of {}: {}", this.shard.id(), this.task,
					ex.getMessage());
		}
	}

}
