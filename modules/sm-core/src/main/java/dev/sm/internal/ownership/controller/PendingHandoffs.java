package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the controller from writing documents that an owner is about to write. An owner
 * completes a handoff by changing its own assignment document and that of the next owner,
 * and fails if either has changed meanwhile. So the controller holds off for a short time
 * after it has ordered a handoff. This only avoids retries; safety does not depend on it.
 */
final class PendingHandoffs {

	private static final Duration BASE_HOLD_OFF = Duration.ofMillis(50);

	/** Extra time for each shard of the service, as owners of many shards take longer. */
	private static final Duration HOLD_OFF_PER_SHARD = Duration.ofNanos(50_000);

	private final ServiceState state;

	/** When the controller first saw the order for each shard's handoff. */
	private final Map<String, Long> firstSeenAtNanos = new HashMap<>();

	/** The participants whose documents the controller should not write now. */
	private final Set<String> reserved = new HashSet<>();

	private long holdOffNanos = BASE_HOLD_OFF.toNanos();

	PendingHandoffs(ServiceState state) {
		this.state = state;
	}

	void reset() {
		this.firstSeenAtNanos.clear();
		this.reserved.clear();
	}

	/**
	 * Determines which documents are reserved now.
	 * @param shards the shards whose handoff has started
	 */
	void refresh(Collection<String> shards, long nowNanos) {
		this.reserved.clear();
		this.holdOffNanos = BASE_HOLD_OFF.toNanos() + HOLD_OFF_PER_SHARD.toNanos() * this.state.index().shards().size();
		Set<String> inFlight = new HashSet<>();
		for (String shard : shards) {
			for (String participant : this.state.index().participants(shard)) {
				AssignmentDocument.Item item = this.state.item(participant, shard);
				NextOwner nextOwner = (item != null) ? item.nextOwner() : null;
				if (nextOwner != null) {
					inFlight.add(shard);
					if (nowNanos - this.firstSeenAtNanos.computeIfAbsent(shard, (any) -> nowNanos)
							- this.holdOffNanos < 0) {
						this.reserved.add(participant);
						this.reserved.add(nextOwner.participant());
					}
				}
			}
		}
		this.firstSeenAtNanos.keySet().retainAll(inFlight);
	}

	/** Whether the controller can write documents without a conflict with an owner. */
	boolean canWrite(Collection<String> participants) {
		return participants.stream().noneMatch(this.reserved::contains);
	}

	/** Whether the documents of all participants are about to be written. */
	boolean blocksAll() {
		return !this.reserved.isEmpty() && this.reserved.containsAll(this.state.registrations().keySet());
	}

	boolean canWrite(String owner, @Nullable String target) {
		return !this.reserved.contains(owner) && !this.reserved.contains(target);
	}

	void wake(NextDeadline wakeUp) {
		this.firstSeenAtNanos.values().forEach((sinceNanos) -> wakeUp.at(sinceNanos + this.holdOffNanos));
	}

}
