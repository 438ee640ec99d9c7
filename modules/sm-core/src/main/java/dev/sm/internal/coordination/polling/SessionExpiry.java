package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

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

	/** How much earlier than expected a renewal may show, because round trips vary. */
	private static final Duration JITTER = Duration.ofMillis(50);

	private Map<String, Sighting> sightings = Map.of();

	private long readAt;

	/** When a new session was last seen. The others answer it with an extra renewal. */
	private long arrivalAt;

	SessionExpiry(long now) {
		this.readAt = now;
	}

	/** Processes the sessions that were read. */
	void see(List<SessionState> sessions, long now) {
		Map<String, Sighting> next = new HashMap<>();
		for (SessionState session : sessions) {
			Sighting before = this.sightings.get(session.id());
			boolean unchanged = before != null && before.session.equals(session);
			next.put(session.id(),
					unchanged ? before : new Sighting(session, this.readAt, now + session.ttl().toNanos()));
			this.arrivalAt = (before == null) ? now : this.arrivalAt;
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
			return new Sighting(sighting.session, sighting.changedAfter, now + REMOVAL_TIMEOUT.toNanos());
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

	/**
	 * Returns when to read the sessions again if no new one can have appeared. A holder
	 * renews every quarter of its TTL, so the reads pause until just before the next
	 * renewal of another instance is due. That renewal is seen as soon as without the
	 * pause. One that comes early is seen late, which only delays an expiry.
	 * @param own whether a session is one of this instance
	 */
	long nextIdleRead(Predicate<String> own) {
		long pause = this.sightings.isEmpty() ? 0 : Long.MAX_VALUE;
		for (Sighting sighting : this.sightings.values()) {
			long period = sighting.session.ttl().toNanos() / 4;
			long due = own.test(sighting.session.id()) ? period
					: sighting.changedAfter + period - JITTER.toNanos() - this.readAt;
			boolean regular = this.readAt - this.arrivalAt > 2 * period;
			pause = Math.min(pause, regular ? Math.min(due, sighting.end - this.readAt) : 0);
		}
		return this.readAt + Math.max(pause, nextRead() - this.readAt);
	}

	int size() {
		return this.sightings.size();
	}

	/**
	 * Session as it was last read.
	 *
	 * @param changedAfter the time of the last read that lacked its latest change
	 * @param end the time at which it expires unless it changes
	 */
	private record Sighting(SessionState session, long changedAfter, long end) {

	}

}
