package dev.sm.internal.job.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.Transaction;

/**
 * Writes the changed progress of this instance's jobs to the log in the coordination
 * store. It batches the changes, and has one transaction in flight at a time.
 */
final class ProgressWriter {

	/**
	 * The normal time between two writes. A crash can lose the changes of this long, so
	 * that the next owner repeats those runs, unless the job says {@code SKIP}.
	 */
	private static final long WRITE_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

	/**
	 * How long a change waits at least, so that the start and the end of a short run
	 * share one write.
	 */
	private static final long LINGER_NANOS = Duration.ofMillis(100).toNanos();

	/**
	 * The shortest time between two writes, used when a run or a handoff waits for one.
	 */
	private static final long URGENT_WRITE_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();

	/**
	 * How long the write for a barrier waits for further shards. Shards that arrive
	 * together then become active together, and their runs start in order of due time
	 * instead of order of arrival.
	 */
	private static final long BARRIER_LINGER_NANOS = Duration.ofMillis(50).toNanos();

	private static final long MAX_BARRIER_LINGER_NANOS = Duration.ofMillis(400).toNanos();

	private static final long RETRY_DELAY_NANOS = Duration.ofMillis(500).toNanos();

	private final ProgressLog log;

	private final JobActions actions;

	private final Runnable onWritten;

	/** The jobs whose progress has changed since it was last sent to the store. */
	private final Set<ShardJob> dirty = new LinkedHashSet<>();

	private final Set<ScheduledShard> needBarrier = new LinkedHashSet<>();

	private long writeAtNanos = Time.NEVER_NANOS;

	private long barrierAtNanos = Time.NEVER_NANOS;

	/**
	 * When the write for a barrier is sent at the latest, even if shards keep arriving.
	 */
	private long barrierDeadlineNanos;

	private long lastWriteAtNanos = -WRITE_INTERVAL_NANOS;

	private long retryAtNanos = Time.NONE_NANOS;

	private boolean writing;

	/**
	 * Creates a writer.
	 * @param onWritten is called when the store has confirmed a write
	 */
	ProgressWriter(ProgressLog log, JobActions actions, Runnable onWritten) {
		this.log = log;
		this.actions = actions;
		this.onWritten = onWritten;
	}

	/** Schedules a write of a job's progress, if the store lacks its latest change. */
	void save(ShardJob job, Time time) {
		if (!job.isStored() && this.dirty.add(job)) {
			this.writeAtNanos = Math.min(this.writeAtNanos,
					Math.max(time.nowNanos() + LINGER_NANOS, this.lastWriteAtNanos + WRITE_INTERVAL_NANOS));
		}
	}

	/**
	 * Schedules a write, even an empty one, whose revision becomes the shard's barrier.
	 * Once this instance has read the log up to that revision, it has seen all that the
	 * shard's earlier owners wrote before, and can safely continue from there.
	 */
	void requestBarrier(ScheduledShard shard, Time time) {
		if (this.needBarrier.isEmpty()) {
			this.barrierDeadlineNanos = time.nowNanos() + MAX_BARRIER_LINGER_NANOS;
		}
		this.needBarrier.add(shard);
		this.barrierAtNanos = Math.min(time.nowNanos() + BARRIER_LINGER_NANOS, this.barrierDeadlineNanos);
	}

	/** Brings the next write forward, because something is waiting for it. */
	void flushSoon() {
		this.writeAtNanos = Math.min(this.writeAtNanos, this.lastWriteAtNanos + URGENT_WRITE_INTERVAL_NANOS);
	}

	long wakeUpAtNanos() {
		return this.writing ? Time.NEVER_NANOS
				: Math.max(Math.min(this.writeAtNanos, this.barrierAtNanos), this.retryAtNanos);
	}

	void writeIfDue(Time time) {
		if (time.nowNanos() < wakeUpAtNanos()) {
			return;
		}
		this.writeAtNanos = Time.NEVER_NANOS;
		this.barrierAtNanos = Time.NEVER_NANOS;
		this.needBarrier.removeIf((shard) -> shard.stage == ScheduledShard.Stage.ENDED);
		Map<ShardJob, Long> sequences = new LinkedHashMap<>();
		List<String> lines = new ArrayList<>();
		int bytes = 0;
		for (Iterator<ShardJob> jobs = this.dirty.iterator(); jobs.hasNext()
				&& bytes < ProgressLog.TRANSACTION_BYTES;) {
			ShardJob job = jobs.next();
			jobs.remove();
			if (!job.isStored()) {
				String line = this.log.encode(job.progressToStore(time));
				lines.add(line);
				sequences.put(job, job.sequence());
				bytes += line.length() + 1;
			}
		}
		// Hold the barriers back while progress of a dropped shard is still unwritten. If
		// that shard has returned to this instance, its barrier must come after that
		// progress, or we would continue from an outdated state.
		boolean droppedShardsDirty = this.dirty.stream()
			.anyMatch((job) -> job.owned.stage == ScheduledShard.Stage.ENDED);
		List<ScheduledShard> barriers = droppedShardsDirty ? List.of() : List.copyOf(this.needBarrier);
		if (lines.isEmpty() && barriers.isEmpty()) {
			return;
		}
		barriers.forEach(this.needBarrier::remove);
		this.writing = true;
		this.lastWriteAtNanos = time.nowNanos();
		if (!this.dirty.isEmpty()) {
			flushSoon();
		}
		this.actions.commit(this.log.append(Transaction.builder(), lines).build(),
				(revision) -> onCommitResult(sequences, barriers, revision));
	}

	private void onCommitResult(Map<ShardJob, Long> sequences, List<ScheduledShard> barriers, long revision) {
		this.writing = false;
		if (revision == 0) {
			this.dirty.addAll(sequences.keySet());
			this.needBarrier.addAll(barriers);
			this.retryAtNanos = this.lastWriteAtNanos + RETRY_DELAY_NANOS;
			flushSoon();
			return;
		}
		sequences.forEach(ShardJob::writeConfirmed);
		for (ScheduledShard shard : barriers) {
			shard.barrierRevision = revision;
			shard.barrierSentAtNanos = this.lastWriteAtNanos;
		}
		this.onWritten.run();
	}

}
