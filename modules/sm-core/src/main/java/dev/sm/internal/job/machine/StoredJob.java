package dev.sm.internal.job.machine;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.coordination.Entry;

/**
 * What the coordination store has of a job, which this instance need not declare.
 *
 * @param schedules the {@linkplain Schedule#fingerprint() fingerprints} of its schedules
 * @param pausedOrDue whether it is paused for any shard, or has a run that is not done
 */
public record StoredJob(Set<Long> schedules, boolean pausedOrDue) {

	/** Returns the jobs by their ids, from the keys with their progress and commands. */
	public static Map<String, StoredJob> read(List<Entry> entries, Instant wall) {
		ProgressLog log = new ProgressLog("", "");
		log.update(entries.stream().filter((entry) -> entry.key().contains(".progress/log/")).toList());
		Commands commands = new Commands();
		commands.update(entries.stream().filter((entry) -> entry.key().contains(".progress/commands/")).toList(), 0);
		return log.all()
			.stream()
			.collect(Collectors.groupingBy((progress) -> progress.key().job(),
					Collectors.collectingAndThen(Collectors.toList(), (shards) -> new StoredJob(
							shards.stream().map((each) -> each.schedule().fingerprint()).collect(Collectors.toSet()),
							shards.stream()
								.anyMatch((each) -> commands.isPaused(each.key(), each)
										|| each.schedule().due().isBefore(wall))))));
	}

}
