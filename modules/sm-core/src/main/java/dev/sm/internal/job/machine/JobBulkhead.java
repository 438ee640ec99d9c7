package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Limits how many runs of one job execute concurrently on this instance. It has as many
 * permits as the job's concurrency, and a queue of the shards that wait for one.
 */
final class JobBulkhead {

	/**
	 * Orphaned and stuck runs hold no permit, and may hang for ever. This caps all runs
	 * of the job together, so that their threads cannot pile up without limit.
	 */
	static final int MAX_RUNS_PER_PERMIT = 4;

	/** A burst of runs is over when no short run has ended for this long. */
	private static final long MAX_GAP_IN_BURST_NANOS = Duration.ofSeconds(5).toNanos();

	final Job job;

	/** The shards whose run is due and waits for a permit, in the order to start them. */
	final JobQueue<Instant> queue = new JobQueue<>(Time.WALL_NEVER);

	/** The runs in progress whose shard this instance still holds, by shard id. */
	final Map<String, Run> runs = new LinkedHashMap<>();

	/** The runs that are still executing although this instance has lost their shard. */
	final List<Run> orphans = new ArrayList<>();

	/**
	 * The runs that are still executing long after they were interrupted. They give up
	 * their permits, so that they do not block the job for other shards.
	 */
	final Set<Run> stuck = new HashSet<>();

	private long burstEndsAtNanos = Time.NONE_NANOS;

	JobBulkhead(Job job) {
		this.job = job;
	}

	/** Returns how many runs may start. */
	int availablePermits() {
		long permits = this.job.concurrency();
		long freed = this.stuck.isEmpty() ? 0 : this.runs.values().stream().filter(this.stuck::contains).count();
		// Guarantee J6: stuck and orphaned runs hold no permit, so a second limit keeps
		// their threads from accumulating.
		return (int) (Math.min(permits + freed, MAX_RUNS_PER_PERMIT * permits - this.orphans.size())
				- this.runs.size());
	}

	/**
	 * Whether a run in progress keeps another from starting for a shard. A run that is
	 * both orphaned and stuck does not: it would not hold up any other owner either, and
	 * might block the shard here for ever. But a restart is no fault that would excuse
	 * two concurrent runs.
	 */
	boolean isRunning(String shardId) {
		return running(shardId) != null;
	}

	/** Returns the run that {@link #isRunning} has found, or {@code null}. */
	@Nullable Run running(String shardId) {
		Run run = this.runs.get(shardId);
		if (run != null) {
			return run;
		}
		for (Run orphan : this.orphans) {
			if (orphan.shard().id().equals(shardId) && (!this.stuck.contains(orphan) || orphan.shard().isObsolete())) {
				return orphan;
			}
		}
		return null;
	}

	void markOrphaned(Run run) {
		if (this.runs.remove(run.shard().id(), run)) {
			this.orphans.add(run);
		}
	}

	/**
	 * Whether short runs of this job are following each other closely. Their starts and
	 * ends are then stored in the periodic batches, because a write for each would
	 * overload the store.
	 */
	boolean isInBurst(long nowNanos) {
		return nowNanos < this.burstEndsAtNanos;
	}

	/**
	 * Removes a run that has ended.
	 * @return whether to store its end immediately, because it is not part of a burst
	 */
	boolean finished(Run run, long nowNanos) {
		if (!this.runs.remove(run.shard().id(), run)) {
			this.orphans.remove(run);
		}
		this.stuck.remove(run);
		boolean wasInBurst = isInBurst(nowNanos);
		this.burstEndsAtNanos = (nowNanos - run.startedAtNanos < Run.LONG_RUN_THRESHOLD_NANOS)
				? nowNanos + MAX_GAP_IN_BURST_NANOS : Time.NONE_NANOS;
		return !wasInBurst || !isInBurst(nowNanos);
	}

}
