package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a participant retries a handoff that the store has refused, because
 * another instance changed one of its documents first. After three refusals, the
 * participant only reports the shard as dropped, and the controller assigns it.
 */
final class HandoffRetries {

	/** How long to wait for the watch to show the change that caused a rejection. */
	private static final Duration CONFLICT_TIMEOUT = Duration.ofMillis(50);

	private static final int MAX_ATTEMPTS = 3;

	private final ServiceState state;

	private final Map<String, Integer> refusals = new HashMap<>();

	private long refusedAtVersion;

	private @Nullable Long waitUntilNanos;

	HandoffRetries(ServiceState state) {
		this.state = state;
	}

	void refused(Set<String> shards, long nowNanos) {
		shards.forEach((shard) -> this.refusals.merge(shard, 1, Integer::sum));
		this.refusedAtVersion = this.state.version();
		this.waitUntilNanos = nowNanos + CONFLICT_TIMEOUT.toNanos();
	}

	/** Forgets the shards for which a new assignment names no next owner. */
	void retainPending(AssignmentDocument document) {
		this.refusals.keySet().removeIf((shard) -> {
			AssignmentDocument.Item item = document.entries().get(shard);
			return item == null || item.nextOwner() == null;
		});
	}

	/**
	 * Whether a retry should still wait for the conflicting change to arrive. Before
	 * that, it would compare the same revisions, and be refused again.
	 */
	boolean waiting(long nowNanos) {
		if (this.waitUntilNanos != null
				&& (this.state.version() != this.refusedAtVersion || nowNanos - this.waitUntilNanos >= 0)) {
			this.waitUntilNanos = null;
		}
		return this.waitUntilNanos != null;
	}

	/** The shards that have used up their attempts, and are left to the controller. */
	Set<String> exhausted() {
		return this.refusals.entrySet()
			.stream()
			.filter((shard) -> shard.getValue() >= MAX_ATTEMPTS)
			.map(Map.Entry::getKey)
			.collect(Collectors.toSet());
	}

	void wake(NextDeadline wakeUp) {
		if (this.waitUntilNanos != null) {
			wakeUp.at(this.waitUntilNanos);
		}
	}

}
