package dev.sm.internal.operations.operator;

import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sm.job.JobStatus;
import org.jspecify.annotations.Nullable;

/**
 * A {@link JobStatus} for JSON. The shard has the name that requests use for it.
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record JobView(String job, @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String shard, boolean failing,
		boolean overdue, boolean running, boolean paused, @Nullable Instant lastSuccess, @Nullable Instant lastFailure,
		@Nullable String error, @Nullable Instant nextRun, @Nullable String runningOn, @Nullable Instant runningSince) {

	static JobView of(JobStatus status) {
		return new JobView(status.job(), status.shardId(), status.failing(), status.overdue(), status.running(),
				status.paused(), status.lastSuccess(), status.lastFailure(), status.error(), status.nextRun(),
				status.runningOn(), status.runningSince());
	}

	/**
	 * A whole job. Its own {@code paused} does not tell about single shards that were
	 * paused or resumed.
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	record Whole(@JsonUnwrapped JobView status, int totalShards, long pausedShards) {

		static Whole of(JobStatus job, List<JobStatus> shards) {
			return new Whole(JobView.of(job), shards.size(), shards.stream().filter(JobStatus::paused).count());
		}

	}

	/**
	 * A page of a job's shards. The numbers count all of its shards.
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	record Page(String job, int total, long failing, long overdue, List<JobView> shards) {

		static Page of(String job, List<JobStatus> shards, int offset, int limit) {
			return new Page(job, shards.size(), shards.stream().filter(JobStatus::failing).count(),
					shards.stream().filter(JobStatus::overdue).count(),
					shards.stream().skip(offset).limit(limit).map(JobView::of).toList());
		}

	}

	/** A request that the store has saved; its effects follow later. */
	@JsonInclude(JsonInclude.Include.NON_NULL)
	record Accepted(String job, String action, @Nullable String shard) {

	}

}
