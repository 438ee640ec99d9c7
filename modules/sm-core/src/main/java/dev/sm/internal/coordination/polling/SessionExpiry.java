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

	private long readAtNanos;

	/** When a new session was last seen. The others answer it with an extra renewal. */
	private long arrivalAtNanos;

	SessionExpiry(long nowNanos) {
		this.readAtNanos = nowNanos;
	}

	/** Processes the sessions that were read. */
	void see(List<SessionState> sessions, long nowNanos) {
		Map<String, Sighting> next = new HashMap<>();
		for (SessionState session : sessions) {
			Sighting before = this.sightings.get(session.id());
			boolean unchanged = before != null && before.session.equals(session);
			next.put(session.id(),
					unchanged ? before : new Sighting(session, this.readAtNanos, nowNanos + session.ttl().toNanos()));
			this.arrivalAtNanos = (before == null) ? nowNanos : this.arrivalAtNanos;
		}
		this.sightings = next;
		this.readAtNanos = nowNanos;
	}

	/**
	 * Returns the expired sessions.
	 * @return the sessions, which are returned again a little later if they still exist
	 */
	List<SessionState> takeOverdue(long nowNanos) {
		List<SessionState> overdue = new ArrayList<>();
		this.sightings.replaceAll((id, sighting) -> {
			if (sighting.expiresAtNanos - nowNanos > 0) {
				return sighting;
			}
			overdue.add(sighting.session);
			return new Sighting(sighting.session, sighting.changedAfterNanos, nowNanos + REMOVAL_TIMEOUT.toNanos());
		});
		return overdue;
	}

	/**
	 * Returns when to read the sessions again. The interval grows with their number: the
	 * first instance that sees a renewal counts, and each reads at another time.
	 */
	long nextReadAtNanos() {
		long intervalNanos = READ_INTERVAL.toNanos() * Math.max(2, this.sightings.size());
		for (Sighting sighting : this.sightings.values()) {
			intervalNanos = Math.min(intervalNanos, sighting.session.ttl().toNanos() / 4);
			intervalNanos = Math.min(intervalNanos, Math.max(0, sighting.expiresAtNanos - this.readAtNanos));
		}
		return this.readAtNanos + intervalNanos;
	}

	/**
	 * Returns when to read the sessions again if no new one can have appeared. A holder
	 * renews every quarter of its TTL, so the reads pause until just before the next
	 * renewal of another instance is due. That renewal is seen as soon as without the
	 * pause. One that comes early is seen late, which only delays an expiry.
	 * @param own whether a session is one of this instance
	 */
	long nextIdleReadAtNanos(Predicate<String> own) {
		long delayNanos = this.sightings.isEmpty() ? 0 : Long.MAX_VALUE;
		for (Sighting sighting : this.sightings.values()) {
			long periodNanos = sighting.session.ttl().toNanos() / 4;
			long dueInNanos = own.test(sighting.session.id()) ? periodNanos
					: sighting.changedAfterNanos + periodNanos - JITTER.toNanos() - this.readAtNanos;
			boolean regular = this.readAtNanos - this.arrivalAtNanos > 2 * periodNanos;
			delayNanos = Math.min(delayNanos,
					regular ? Math.min(dueInNanos, sighting.expiresAtNanos - this.readAtNanos) : 0);
		}
		return this.readAtNanos + Math.max(delayNanos, nextReadAtNanos() - this.readAtNanos);
	}

	int size() {
		return this.sightings.size();
	}

	/**
	 * Session as it was last read.
	 *
	 * @param changedAfterNanos the time of the last read that lacked its latest change
	 * @param expiresAtNanos the time at which it expires unless it changes
	 */
	private record Sighting(SessionState session, long changedAfterNanos, long expiresAtNanos) {

	}

}
