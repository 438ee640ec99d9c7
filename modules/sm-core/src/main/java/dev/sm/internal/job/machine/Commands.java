package dev.sm.internal.job.machine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.job.machine.JobCommand.Kind;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This instance's copy of the stored commands to run, pause or resume a service's jobs.
 */
final class Commands {

	private static final Logger logger = LoggerFactory.getLogger(Commands.class);

	private final Map<String, JobCommand> byStoreKey = new LinkedHashMap<>();

	private final Map<JobKey, JobCommand> runRequests = new HashMap<>();

	private final Map<JobKey, JobCommand> pausesAndResumes = new HashMap<>();

	/** The store keys that could not be parsed, so that each is logged only once. */
	private final Set<String> reportedMalformedKeys = new HashSet<>();

	/**
	 * Replaces the copy with all commands that the store has at a revision. A command
	 * with a later revision stays: this instance wrote it after that snapshot.
	 * @return the targets whose commands have changed
	 */
	List<JobKey> update(List<Entry> entries, long revision) {
		List<JobKey> changed = new ArrayList<>();
		Set<String> present = new HashSet<>();
		for (Entry entry : entries) {
			present.add(entry.key());
			JobCommand known = this.byStoreKey.get(entry.key());
			if (known == null || (known.revision() != entry.revision() && known.revision() <= revision)) {
				read(entry, changed);
			}
		}
		this.byStoreKey.entrySet().removeIf((known) -> {
			JobCommand command = known.getValue();
			boolean gone = !present.contains(known.getKey()) && command.revision() <= revision;
			if (gone) {
				indexFor(command).remove(command.target());
				changed.add(command.target());
			}
			return gone;
		});
		return changed;
	}

	private void read(Entry entry, List<JobKey> changed) {
		try {
			JobCommand command = JobCommand.decode(entry);
			put(entry.key(), command);
			changed.add(command.target());
		}
		catch (IllegalArgumentException ex) {
			if (this.reportedMalformedKeys.add(entry.key())) {
				logger.warn("The key '{}' is no command for a job, and is ignored: {}", entry.key(), ex.getMessage());
			}
		}
	}

	/** Adds a command, unless a later one is known under the same key. */
	void put(String storeKey, JobCommand command) {
		JobCommand known = this.byStoreKey.get(storeKey);
		if (known == null || known.revision() < command.revision()) {
			this.byStoreKey.put(storeKey, command);
			indexFor(command).put(command.target(), command);
		}
	}

	private Map<JobKey, JobCommand> indexFor(JobCommand command) {
		return (command.kind() == Kind.RUN) ? this.runRequests : this.pausesAndResumes;
	}

	/**
	 * Returns the latest request to run a job for a shard, even if it has been carried
	 * out already.
	 */
	@Nullable JobCommand lastRunRequest(JobKey key) {
		return latest(this.runRequests, key);
	}

	/** Returns the last command to pause or resume a job for a shard. */
	@Nullable JobCommand lastPauseOrResume(JobKey key) {
		return latest(this.pausesAndResumes, key);
	}

	/** Whether a job is paused for a shard. Without a command, its progress decides. */
	boolean isPaused(JobKey key, @Nullable Progress progress) {
		JobCommand last = lastPauseOrResume(key);
		return (last != null) ? last.kind() == Kind.PAUSE
				: progress != null && !progress.schedule().pausedSince().equals(Time.WALL_NONE);
	}

	private static @Nullable JobCommand latest(Map<JobKey, JobCommand> commands, JobKey key) {
		JobCommand forShard = commands.get(key);
		JobCommand forAllShards = commands.get(JobKey.allShards(key.job()));
		return (forShard == null || (forAllShards != null && forAllShards.revision() > forShard.revision()))
				? forAllShards : forShard;
	}

	/**
	 * Builds a transaction that deletes finished and superseded commands, as many as fit.
	 * @return the transaction, or {@code null} if there are none
	 */
	@Nullable Transaction buildRemovalOfFinished(Predicate<JobCommand> finished) {
		Transaction.Builder transaction = Transaction.builder();
		this.byStoreKey.forEach((storeKey, command) -> {
			if (transaction.size() + 2 <= Transaction.MAX_SIZE && (isSuperseded(command) || finished.test(command))) {
				transaction.ifUnchanged(storeKey, command.revision()).delete(storeKey);
			}
		});
		return (transaction.size() > 0) ? transaction.build() : null;
	}

	private boolean isSuperseded(JobCommand command) {
		return command.kind() != Kind.RUN && !command.equals(lastPauseOrResume(command.target()));
	}

}
