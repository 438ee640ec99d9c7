package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.internal.coordination.polling.PollingBackend.SessionState;

/**
 * Tracker of session expiry in a polled store. A session has expired if it does not
 * change for its TTL after this instance has read it. Its holder counts from the time
 * when it sent the last renewal, which was earlier. Passive, without a clock: time is a
 * reading of one monotonic clock in nanoseconds. Not thread-safe.
 */
final class SessionExpiry {

	/** The minimum interval at which all instances together read the sessions. */
	private static final Duration READ_INTERVAL = Duration.ofMillis(100);

	/** How long a removal may take before it is retried. */
	private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(1);

	private Map<String, Sighting> sightings = Map.of();

	private long readAt;

	SessionExpiry(long now) {
		this.readAt = now;
	}

	/** Processes the sessions that were read. */
	void see(List<SessionState> sessions, long now) {
		Map<String, Sighting> next = new HashMap<>();
		for (SessionState session : sessions) {
			Sighting before = this.sightings.get(session.id());
			boolean unchanged = before != null && before.session.equals(session);
			next.put(session.id(), unchanged ? before : new Sighting(session, now + session.ttl().toNanos()));
		}
		this.sightings = next;
		this.readAt = now;
	}

	/**
	 * Returns the expired sessions.
	 * @return the sessions, which are returned again a little later if they still exist
	 */
	List<SessionState> takeOverdue(long now) {
		List<SessionState> overdue = new ArrayList<>();
		this.sightings.replaceAll((id, sighting) -> {
			if (sighting.end - now > 0) {
				return sighting;
			}
			overdue.add(sighting.session);
			return new Sighting(sighting.session, now + REMOVAL_TIMEOUT.toNanos());
		});
		return overdue;
	}

	/**
	 * Returns when to read the sessions again. The interval grows with their number: the
	 * first instance that sees a renewal counts, and each reads at another time.
	 */
	long nextRead() {
		long interval = READ_INTERVAL.toNanos() * Math.max(2, this.sightings.size());
		for (Sighting sighting : this.sightings.values()) {
			interval = Math.min(interval, sighting.session.ttl().toNanos() / 4);
			interval = Math.min(interval, Math.max(0, sighting.end - this.readAt));
		}
		return this.readAt + interval;
	}

	int size() {
		return this.sightings.size();
	}

	/** Session with the time at which it expires unless it changes. */
	private record Sighting(SessionState session, long end) {

	}

}
