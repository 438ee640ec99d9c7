package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.SessionWitness;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backend that notices when the data of another was lost, restored or copied. It compares
 * each response with what this instance knew before it sent the request. Thread-safe, and
 * holds no lock during a request.
 * <ul>
 * <li>If the store went back in time, its old assignments must not count. This instance
 * gives up its sessions and lets them expire, and reads nothing until their holder knows.
 * <li>If a session vanished, others may have too while their holders still own shards. A
 * marker session makes instances that start now wait for one TTL.
 * <li>Keys that are bound to a vanished session are removed after one TTL.
 * </ul>
 */
final class GuardedBackend implements PollingBackend, SessionWitness {

	private static final Logger logger = LoggerFactory.getLogger(GuardedBackend.class);

	private static final String MARKER = "lost-";

	/**
	 * The renewal count of a session that is missing from the store, although keys are
	 * still bound to it.
	 */
	private static final long VANISHED = -1;

	/** The revision of a response that does not tell the current one. */
	private static final long UNKNOWN = -1;

	/** A revision that grows by this much shows a restart or failover. */
	private static final long JUMP = 1L << 29;

	/** How long a new instance expects the others to confirm their sessions. */
	private static final Duration GREETING = Duration.ofSeconds(2);

	private final String name;

	private final PollingBackend backend;

	private final StorePoller poller;

	private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

	private final KnownSessions known = new KnownSessions();

	private final Map<String, OwnSession> own = new HashMap<>();

	/** The sessions that keys are bound to, but that the last read did not have. */
	private final Set<String> unlisted = new HashSet<>();

	private long readsBegun;

	private long lastReadNumber;

	private long revision;

	private long restores;

	/**
	 * Whether the store lacks renewals, and it is not known yet whether it lacks more.
	 */
	private boolean renewalsLost;

	/** The TTL of this instance's sessions; zero before the first. */
	private Duration ttl = Duration.ZERO;

	private long openedAtNanos;

	GuardedBackend(String name, PollingBackend backend, StorePoller poller) {
		this.name = name;
		this.backend = backend;
		this.poller = poller;
	}

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		// first, so that the others renew after this instance has read their counts
		boolean marked = sessions(deadline).stream().anyMatch((session) -> session.id().startsWith(MARKER));
		OwnSession session = new OwnSession(ttl, System.nanoTime());
		synchronized (this) {
			if (marked && this.ttl.isZero()) {
				throw new CoordinationException(
						this.name + " has lost its data. This instance waits until all earlier sessions have expired");
			}
			this.own.values().removeIf((earlier) -> earlier.isOlderThan(2));
			this.own.put(id, session);
		}
		this.backend.openSession(id, ttl, deadline);
		synchronized (this) {
			session.open = true;
			this.ttl = ttl;
			this.openedAtNanos = System.nanoTime();
		}
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		long sentAtNanos = System.nanoTime();
		OwnSession session;
		long renewals;
		synchronized (this) {
			session = this.own.get(id);
			if (session != null && session.givenUp) {
				session.told = true;
				return false;
			}
			renewals = (session != null) ? session.renewals : 0;
		}
		boolean renewed = this.backend.renewSession(id, deadline);
		if (session != null && renewed) {
			renewed(session, sentAtNanos, renewals + 1);
		}
		else if (!renewed) {
			vanished(id);
		}
		return renewed;
	}

	private synchronized void renewed(OwnSession session, long sentAtNanos, long renewals) {
		session.renewedAtNanos = sentAtNanos;
		session.renewals = Math.max(session.renewals, renewals);
	}

	private synchronized void vanished(String id) {
		OwnSession session = this.own.get(id);
		if (session == null || session.vanished) {
			return;
		}
		session.vanished = true;
		if (!session.isOlderThan(0.9)) {
			logger.warn(
					"Data is lost: {} no longer has session '{}', which was renewed in time. "
							+ "It was cleared or restored, or a replica without the last writes took over",
					this.name, id);
			String marker = MARKER + UUID.randomUUID().toString().substring(MARKER.length());
			this.poller.send((deadline) -> this.backend.openSession(marker, session.ttl, deadline));
			this.poller.endWatches();
		}
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		synchronized (this) {
			this.own.remove(id);
		}
		this.backend.closeSession(id, deadline);
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		if (seen.renewals() != VANISHED) {
			this.backend.expireSession(seen, deadline);
			return;
		}
		this.backend.closeSession(seen.id(), deadline);
		synchronized (this) {
			this.unlisted.remove(seen.id());
		}
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		Map<String, Long> expected = new HashMap<>();
		Set<String> bound;
		long read;
		synchronized (this) {
			this.own.forEach((id, session) -> {
				if (session.open) {
					expected.put(id, session.renewals);
				}
			});
			bound = new HashSet<>(this.unlisted);
			this.readsBegun++;
			read = this.readsBegun;
		}
		List<SessionState> sessions = new ArrayList<>(this.backend.sessions(deadline));
		synchronized (this) {
			checkRenewals(sessions, expected);
			if (read > this.lastReadNumber) {
				this.lastReadNumber = read;
				see(sessions);
			}
			sessions.forEach((session) -> {
				bound.remove(session.id());
				this.unlisted.remove(session.id());
			});
			if (!this.ttl.isZero()) {
				bound.forEach((id) -> sessions.add(new SessionState(id, this.ttl, VANISHED, "")));
			}
		}
		return sessions;
	}

	private void checkRenewals(List<SessionState> sessions, Map<String, Long> expected) {
		for (SessionState state : sessions) {
			Long least = expected.remove(state.id());
			OwnSession session = this.own.get(state.id());
			if (least != null && session != null) {
				boolean lost = state.renewals() < least;
				this.renewalsLost |= lost;
				session.renewals = lost ? state.renewals() : Math.max(session.renewals, state.renewals());
			}
		}
		expected.keySet().forEach(this::vanished);
	}

	private void see(List<SessionState> sessions) {
		KnownSessions.News news = this.known.see(sessions, this.own.keySet());
		if (news.confirmation()) {
			this.listeners.forEach(Runnable::run);
		}
		if (news.arrival()) {
			// the new instance waits for a renewal; an abandoned session gets none
			this.own.forEach((id, session) -> {
				if (!session.givenUp && !session.isOlderThan(0.5)) {
					this.poller.send((deadline) -> this.backend.renewSession(id, deadline));
				}
			});
		}
	}

	synchronized boolean isOwn(String sessionId) {
		return this.own.containsKey(sessionId);
	}

	/** Whether sessions may be confirmed any moment now. */
	synchronized boolean expectsConfirmations() {
		return this.known.hasDoubts() && !this.ttl.isZero()
				&& System.nanoTime() - this.openedAtNanos < GREETING.toNanos();
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		Entry entry = this.backend.get(key, deadline);
		requireTold();
		return entry;
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		Snapshot snapshot = read(() -> this.backend.list(prefix, deadline), Snapshot::revision, deadline);
		requireTold();
		snapshot.entries().forEach(this::recordSession);
		return snapshot;
	}

	@Override
	public Changes changesAfter(long revision, Deadline deadline) {
		Changes changes = read(() -> this.backend.changesAfter(revision, deadline), Changes::revision, deadline);
		requireTold();
		changes.changes().forEach((change) -> change.events().forEach((event) -> recordSession(event.entry())));
		return changes;
	}

	private void recordSession(@Nullable Entry entry) {
		String id = (entry != null) ? entry.sessionId() : null;
		if (id != null) {
			synchronized (this) {
				if (!this.known.isPresent(id) && this.unlisted.add(id)) {
					this.poller.readSessions();
				}
			}
		}
	}

	private <T> T read(Supplier<T> request, ToLongFunction<T> revisionOf, Deadline deadline) {
		long least;
		boolean doubt;
		synchronized (this) {
			least = this.revision;
			doubt = this.renewalsLost;
		}
		T response = request.get();
		long found = revisionOf.applyAsLong(response);
		if (found == UNKNOWN) {
			return response;
		}
		if (least > 0 && found - least > JUMP) {
			// the jump hides whether revisions are lost; the count of renewals shows it
			sessions(deadline);
		}
		synchronized (this) {
			long restores = this.backend.restores();
			boolean restored = restores != this.restores;
			boolean revisionsLost = found < least || (this.renewalsLost && found != least);
			if (restored || (least <= this.revision && revisionsLost)) {
				this.restores = restores;
				wentBack(found);
			}
			this.renewalsLost &= !doubt;
			this.revision = Math.max(this.revision, found);
		}
		return response;
	}

	private void wentBack(long found) {
		logger.warn(
				"Data is lost: {} went back in time. It was cleared or restored, or a replica without the last "
						+ "writes took over. This instance gives up its session, and joins again when that has expired",
				this.name);
		this.revision = found;
		this.renewalsLost = false;
		this.own.values().forEach((session) -> session.givenUp = true);
		this.poller.endWatches();
	}

	/** Fails while the holder of a session that was given up may still act on it. */
	private synchronized void requireTold() {
		for (OwnSession session : this.own.values()) {
			boolean holderUnaware = session.open && session.givenUp && !session.told;
			if (holderUnaware && !session.vanished && !session.isOlderThan(1)) {
				throw new CoordinationException(this.name + " went back in time");
			}
		}
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		requireTold();
		return read(() -> this.backend.commit(transaction, deadline),
				(done) -> done.applied() ? done.revision() : UNKNOWN, deadline);
	}

	@Override
	public synchronized boolean isConfirmed(String sessionId) {
		return this.own.containsKey(sessionId) || this.known.isConfirmed(sessionId);
	}

	@Override
	public void addListener(Runnable listener) {
		this.listeners.add(listener);
	}

	@Override
	public void close() {
		this.backend.close();
	}

	/** Session of this instance. */
	private static final class OwnSession {

		final Duration ttl;

		/** When the last confirmed renewal of its holder was sent. */
		long renewedAtNanos;

		/** The least count of renewals that the store must have. */
		long renewals;

		boolean open;

		boolean vanished;

		boolean givenUp;

		/** Whether its holder knows that it was given up. */
		boolean told;

		OwnSession(Duration ttl, long renewedAtNanos) {
			this.ttl = ttl;
			this.renewedAtNanos = renewedAtNanos;
		}

		boolean isOlderThan(double ttls) {
			return System.nanoTime() - this.renewedAtNanos > ttls * this.ttl.toNanos();
		}

	}

}
