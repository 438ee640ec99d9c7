package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the jobs' data in the coordination store small. It compacts the progress log, and
 * deletes finished commands and the progress of shards and jobs that no longer exist.
 * Every instance does so. If two change the same keys, the store rejects one.
 */
final class LogCleaner {

	private static final long MIN_DELAY_NANOS = Duration.ofMillis(100).toNanos();

	/**
	 * Spaces the scans out in a large service. A scan takes time in proportion to the log
	 * and the shards, and no run can start meanwhile.
	 */
	private static final long DELAY_PER_ITEM_NANOS = Duration.ofNanos(500_000).toNanos();

	private static final long MAX_DELAY_NANOS = Duration.ofSeconds(30).toNanos();

	/**
	 * How long after a shard's progress appears in the log this instance may still be
	 * unaware of the shard itself.
	 */
	private static final long MAX_SHARDS_LAG_NANOS = Duration.ofSeconds(5).toNanos();

	/**
	 * How long to keep the data of a job that this instance does not have. Another
	 * version of the application may still have it.
	 */
	private static final Duration UNKNOWN_JOB_RETENTION = Duration.ofDays(7);

	/**
	 * How long to keep a command for a shard that this instance does not know. The shard
	 * may be so new that only other instances know it.
	 */
	private static final Duration UNKNOWN_SHARD_RETENTION = Duration.ofMinutes(5);

	private final Set<String> jobIds;

	/**
	 * Whether this service's jobs each run once among all instances, on a shard that is
	 * named after the job.
	 */
	private final boolean hasSingleJobs;

	private final ProgressLog log;

	private final Commands commands;

	private final JobActions actions;

	/**
	 * For the progress of removed shards that shows a run with a lease: the monotonic
	 * time at which the lease expires unless it is renewed.
	 */
	private final Map<Progress, Long> leaseEndsAtNanos = new HashMap<>();

	/**
	 * This instance has heard of every shard that got an owner up to this epoch. So if
	 * progress has no higher epoch and its shard is unknown, the shard was removed.
	 */
	private long knownEpoch;

	/**
	 * The highest epoch in the log at an earlier scan. It becomes {@link #knownEpoch} at
	 * {@link #loggedEpochKnownAtNanos}, when the list of shards has surely caught up.
	 */
	private long loggedEpoch;

	private long loggedEpochKnownAtNanos;

	private int shardCount;

	private long scanDelayNanos = MIN_DELAY_NANOS;

	private long scanAtNanos = MAX_SHARDS_LAG_NANOS;

	private long compactAtNanos = Time.NEVER_NANOS;

	private boolean committing;

	LogCleaner(List<Job> jobs, ProgressLog log, Commands commands, JobActions actions) {
		this.jobIds = jobs.stream().map(Job::id).collect(Collectors.toSet());
		this.hasSingleJobs = jobs.stream().anyMatch(Job::single);
		this.log = log;
		this.commands = commands;
		this.actions = actions;
	}

	/**
	 * Schedules a scan for obsolete data soon. Later scans back off exponentially.
	 * @param epoch the epoch of a shard that this instance knows, or 0
	 */
	void scanSoon(long epoch, Time time) {
		this.knownEpoch = Math.max(this.knownEpoch, epoch);
		this.scanDelayNanos = Math
			.min(MIN_DELAY_NANOS + DELAY_PER_ITEM_NANOS * Math.max(this.log.size(), this.shardCount), MAX_DELAY_NANOS);
		this.scanAtNanos = Math.min(this.scanAtNanos, time.nowNanos() + this.scanDelayNanos);
	}

	void compactSoon(Time time) {
		this.compactAtNanos = Math.min(this.compactAtNanos, time.nowNanos() + MIN_DELAY_NANOS);
	}

	long wakeUpAtNanos() {
		return this.committing ? Time.NEVER_NANOS : Math.min(this.scanAtNanos, this.compactAtNanos);
	}

	void cleanIfDue(Time time) {
		if (time.nowNanos() < wakeUpAtNanos()) {
			return;
		}
		Transaction transaction;
		if (time.nowNanos() >= this.scanAtNanos) {
			this.scanAtNanos = time.nowNanos() + this.scanDelayNanos;
			this.scanDelayNanos = Math.min(2 * this.scanDelayNanos, MAX_DELAY_NANOS);
			transaction = scanForObsolete(time);
			if (transaction != null) {
				scanSoon(0, time);
			}
		}
		else {
			this.compactAtNanos = Time.NEVER_NANOS;
			transaction = this.log.buildCompaction();
		}
		if (transaction != null) {
			this.committing = true;
			this.actions.commit(transaction, (revision) -> this.committing = false);
		}
	}

	private @Nullable Transaction scanForObsolete(Time time) {
		Map<String, Long> shards = this.actions.shardEpochs();
		if (shards == null) {
			return null;
		}
		this.shardCount = shards.size();
		shards.values().forEach((epoch) -> this.knownEpoch = Math.max(this.knownEpoch, epoch));
		if (time.nowNanos() >= this.loggedEpochKnownAtNanos) {
			// Learn epochs from the log too. A removed shard may have had a higher epoch
			// than all remaining ones, and its progress would otherwise stay for ever.
			this.knownEpoch = Math.max(this.knownEpoch, this.loggedEpoch);
			this.loggedEpoch = this.log.all().stream().mapToLong((each) -> each.version().epoch()).max().orElse(0);
			this.loggedEpochKnownAtNanos = time.nowNanos() + MAX_SHARDS_LAG_NANOS;
		}
		this.leaseEndsAtNanos.keySet().removeIf((progress) -> !progress.equals(this.log.get(progress.key())));
		Set<String> removed = new HashSet<>();
		Set<JobKey> obsolete = this.log.all().stream().filter((progress) -> {
			// A single job's shard disappears whenever no instance with that job is
			// running. That is no removal, so its progress stays.
			if (!this.hasSingleJobs && !shards.containsKey(progress.key().shard())
					&& progress.version().epoch() <= this.knownEpoch) {
				removed.add(progress.key().shard());
				// Keep the progress while a run's lease lasts. If the shard is added
				// again, its new owner must wait for that run.
				return progress.run().leaseMillis() == 0 || time.nowNanos() >= this.leaseEndsAtNanos
					.computeIfAbsent(progress, (first) -> time.nowNanos() + progress.takeoverDelayNanos());
			}
			Instant due = progress.schedule().due();
			Instant used = Time.max(progress.version().written(), due.equals(Time.WALL_NEVER) ? Time.WALL_NONE : due);
			return !this.jobIds.contains(progress.key().job())
					&& used.isBefore(time.wall().minus(UNKNOWN_JOB_RETENTION));
		}).map(Progress::key).collect(Collectors.toSet());
		Transaction commands = this.commands
			.buildRemovalOfFinished((command) -> isFinished(command, shards.keySet(), removed, time));
		return (commands != null) ? commands : this.log.buildRemoval(obsolete);
	}

	private boolean isFinished(JobCommand command, Set<String> shards, Set<String> removed, Time time) {
		JobKey target = command.target();
		if (!target.isAllShards() && !this.hasSingleJobs && !shards.contains(target.shard())) {
			return removed.contains(target.shard()) || (this.log.get(target) == null
					&& command.issued().isBefore(time.wall().minus(UNKNOWN_SHARD_RETENTION)));
		}
		if (command.kind() != JobCommand.Kind.RUN) {
			return false;
		}
		if (!this.jobIds.contains(target.job())) {
			return command.issued().isBefore(time.wall().minus(UNKNOWN_JOB_RETENTION));
		}
		Set<String> targetShards = shardsOf(target, shards);
		if (targetShards.isEmpty()) {
			// The service has no shards yet. Keep the request for a while, since the
			// first may be about to appear, but not for those added much later.
			return command.issued().isBefore(time.wall().minus(UNKNOWN_SHARD_RETENTION));
		}
		return targetShards.stream().allMatch((shard) -> {
			Progress progress = this.log.get(new JobKey(target.job(), shard));
			// Progress that shows the run as done in advance does not count. The owner
			// may take that back, and then needs the request again.
			return progress != null && progress.doneRequest() >= command.revision() && !progress.doneInAdvance();
		});
	}

	private Set<String> shardsOf(JobKey target, Set<String> allShards) {
		if (this.hasSingleJobs) {
			return Set.of(target.job());
		}
		return target.isAllShards() ? allShards : Set.of(target.shard());
	}

}
