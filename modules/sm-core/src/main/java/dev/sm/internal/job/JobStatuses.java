package dev.sm.internal.job;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.internal.job.machine.Progress;
import dev.sm.internal.job.machine.Progress.ActiveRun;
import dev.sm.internal.job.machine.Progress.LastResult;
import dev.sm.internal.job.machine.Time;
import dev.sm.job.JobStatus;
import org.jspecify.annotations.Nullable;

/** Converts the stored progress of jobs into the {@link JobStatus} that users see. */
final class JobStatuses {

	/** Sorts failing jobs first, then overdue ones, then the rest. */
	static final Comparator<JobStatus> WORST_FIRST = Comparator.comparing(JobStatus::failing)
		.thenComparing(JobStatus::overdue)
		.reversed();

	private static final Duration OVERDUE_AFTER = Duration.ofMinutes(1);

	private JobStatuses() {
	}

	/**
	 * Returns the status of a job for one shard.
	 * @param epoch the epoch of the shard's owner; 0 if it has none
	 * @param knownFor for how long this instance has known the shard
	 */
	static JobStatus of(String job, String shardId, @Nullable Progress progress, long epoch, Duration knownFor,
			boolean paused, Instant wall) {
		if (progress == null) {
			// No progress is stored: the shard has had no owner yet, or only one whose
			// version of the application lacks this job.
			return new JobStatus(job, shardId, null, null, null, null, false, null, null, paused, false,
					!paused && knownFor.toMillis() > OVERDUE_AFTER.toMillis());
		}
		ActiveRun run = progress.run();
		LastResult last = progress.lastResult();
		// A stored run is alive only while its instance still owns the shard, or its
		// lease lasts. Otherwise it has died with the instance, and is due again.
		boolean started = !run.started().equals(Time.WALL_NONE);
		boolean stillOwned = epoch > 0 && progress.version().epoch() >= epoch;
		boolean running = started && (stillOwned || leaseLasts(progress, wall));
		Instant next = progress.nextRun();
		if (paused) {
			next = Time.WALL_NEVER;
		}
		else if (started && !running) {
			next = Time.min(progress.schedule().due(), next);
		}
		String error = last.error().isEmpty() ? null : last.error();
		String runningOn = running ? run.participant() : null;
		Instant runningSince = running ? orNull(run.started()) : null;
		boolean overdue = !running && next.isBefore(wall.minus(OVERDUE_AFTER));
		return new JobStatus(job, shardId, orNull(last.succeeded()), orNull(last.failed()), error, orNull(next),
				running, runningOn, runningSince, paused, last.failing(), overdue);
	}

	private static boolean leaseLasts(Progress progress, Instant wall) {
		long leaseMillis = progress.run().leaseMillis();
		return leaseMillis > 0 && progress.version().written().plusMillis(leaseMillis).isAfter(wall);
	}

	/**
	 * Sums up the statuses of a job's shards in one.
	 * @param paused whether the job is paused for all shards
	 */
	static JobStatus of(String job, List<JobStatus> shards, boolean paused) {
		Optional<JobStatus> failed = shards.stream()
			.filter((shard) -> shard.error() != null)
			.max(Comparator.comparing((shard) -> Objects.requireNonNullElse(shard.lastFailure(), Instant.MIN)));
		Optional<JobStatus> longest = shards.stream()
			.filter(JobStatus::running)
			.min(Comparator.comparing((shard) -> Objects.requireNonNullElse(shard.runningSince(), Instant.MAX)));
		return new JobStatus(job, null, times(shards, JobStatus::lastSuccess).max(Instant::compareTo).orElse(null),
				failed.map(JobStatus::lastFailure).orElse(null), failed.map(JobStatus::error).orElse(null),
				times(shards, JobStatus::nextRun).min(Instant::compareTo).orElse(null), longest.isPresent(),
				longest.map(JobStatus::runningOn).orElse(null), longest.map(JobStatus::runningSince).orElse(null),
				paused, shards.stream().anyMatch(JobStatus::failing), shards.stream().anyMatch(JobStatus::overdue));
	}

	private static Stream<Instant> times(List<JobStatus> shards, Function<JobStatus, @Nullable Instant> time) {
		return shards.stream().flatMap((shard) -> Stream.ofNullable(time.apply(shard)));
	}

	private static @Nullable Instant orNull(Instant wall) {
		return (wall.equals(Time.WALL_NONE) || wall.equals(Time.WALL_NEVER)) ? null : wall;
	}

}
