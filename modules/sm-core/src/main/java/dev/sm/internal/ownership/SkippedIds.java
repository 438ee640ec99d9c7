package dev.sm.internal.ownership;

import java.util.List;
import java.util.Set;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the invalid shard ids that a refresh skips. Every refresh finds them again, so an
 * id is logged only if the previous refresh did not skip it. Thread-safe.
 */
public final class SkippedIds {

	private static final Logger logger = LoggerFactory.getLogger(SkippedIds.class);

	private static final int MAX_LOGGED = 10;

	private final String service;

	private Set<String> reported = Set.of();

	public SkippedIds(String service) {
		this.service = service;
	}

	/**
	 * Logs what is new among the skipped ids of one refresh.
	 * @param reasons for each skipped id, a text that says what is wrong with it
	 */
	public synchronized void report(Set<String> reasons) {
		List<String> fresh = reasons.stream().filter((reason) -> !this.reported.contains(reason)).toList();
		this.reported = reasons;
		if (!fresh.isEmpty()) {
			logger.warn("Service '{}': sm skips {} of the results of the @ShardIds method. Correct or leave out: {}",
					this.service, fresh.size(), fresh.stream().limit(MAX_LOGGED).toList());
		}
	}

}
