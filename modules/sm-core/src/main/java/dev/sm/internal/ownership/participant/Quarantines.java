package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;

/**
 * The shards that this participant declines for a while, usually because the handler has
 * failed to add them. They are listed in the status, so that the controller places them
 * elsewhere. Each failure doubles the next quarantine of its shard, up to an hour, until
 * an add succeeds.
 */
final class Quarantines {

	/** How long another participant should own a shard that has failed here once. */
	private static final Duration FIRST_QUARANTINE = Duration.ofMinutes(1);

	private static final Duration MAX_QUARANTINE = Duration.ofHours(1);

	private final ActionQueue out;

	private final Map<String, Quarantine> quarantines = new TreeMap<>();

	private final Map<String, Integer> failures = new HashMap<>();

	Quarantines(ActionQueue out) {
		this.out = out;
	}

	/**
	 * Starts a quarantine after a failure.
	 * @return whether the shard was not in quarantine yet
	 */
	boolean begin(String id, String reason, long now) {
		if (this.quarantines.containsKey(id)) {
			return false;
		}
		int earlier = this.failures.merge(id, 1, Integer::sum) - 1;
		begin(id, reason, ExponentialBackoff.delay(FIRST_QUARANTINE.toNanos(), MAX_QUARANTINE.toNanos(), earlier), now);
		return true;
	}

	/** Starts a quarantine that lasts a given time, in nanoseconds. */
	void begin(String id, String reason, long duration, long now) {
		this.quarantines.put(id, new Quarantine(DocumentCodec.reason(reason), now + duration));
		this.out.warn("shard '" + id + "' is quarantined here for " + Duration.ofNanos(duration).toSeconds() + " s: "
				+ reason);
	}

	/** Notes that the handler has added a shard, which ends its series of failures. */
	void succeeded(String id) {
		this.failures.remove(id);
	}

	/** Lets a quarantine expire now, at the request of an operator. */
	void resume(String id, long now) {
		this.failures.remove(id);
		Quarantine quarantine = this.quarantines.get(id);
		if (quarantine != null) {
			this.quarantines.put(id, new Quarantine(quarantine.reason, now));
			this.out.notice("shard '" + id + "' is tried again, because it was resumed");
		}
	}

	/**
	 * Removes the quarantines that have expired, and returns their shards.
	 * @param givenUp whether a shard still waits for the controller to take it away. Its
	 * quarantine stays, because the controller would otherwise leave it here
	 */
	List<String> removeExpired(Predicate<String> givenUp, long now) {
		List<String> ended = this.quarantines.entrySet()
			.stream()
			.filter((entry) -> now - entry.getValue().until >= 0 && !givenUp.test(entry.getKey()))
			.map(Map.Entry::getKey)
			.toList();
		ended.forEach(this.quarantines::remove);
		return ended;
	}

	/** The reasons, by shard. */
	Map<String, String> reasons() {
		Map<String, String> reasons = new TreeMap<>();
		this.quarantines.forEach((id, quarantine) -> reasons.put(id, quarantine.reason));
		return reasons;
	}

	void wake(NextDeadline wakeUp) {
		this.quarantines.values().forEach((quarantine) -> wakeUp.at(quarantine.until));
	}

	private record Quarantine(String reason, long until) {

	}

}
