package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.Change;
import org.jspecify.annotations.Nullable;

/**
 * Client of the server behind a {@link PollingCoordinationStore}. Each method sends a
 * request and blocks until the response or its deadline, and throws a
 * {@link CoordinationException} without a response. Implementations are thread-safe.
 * <p>
 * The server never expires sessions, and its clock does not matter. It counts the
 * renewals of each session, and instances watch that count with their own monotonic
 * clocks.
 */
public interface PollingBackend extends AutoCloseable {

	/**
	 * Stores a session.
	 * @param id its id, never used before
	 */
	void openSession(String id, Duration ttl, Deadline deadline);

	/** Counts a renewal, and returns {@code false} if the session no longer exists. */
	boolean renewSession(String id, Deadline deadline);

	/**
	 * Removes a session and the keys that are bound to it, even if only they are left.
	 */
	void closeSession(String id, Deadline deadline);

	/**
	 * Removes a session as {@link #closeSession} does, unless it was renewed since, or
	 * the server was restarted or replaced since and may have lost a renewal.
	 * @param seen the session as it was read
	 */
	void expireSession(SessionState seen, Deadline deadline);

	List<SessionState> sessions(Deadline deadline);

	/**
	 * Reads a key, linearizably.
	 * @return the entry, or {@code null} if the key is absent
	 */
	@Nullable Entry get(String key, Deadline deadline);

	/** Reads the keys below a prefix, linearizably and at one revision. */
	Snapshot list(String prefix, Deadline deadline);

	/**
	 * Applies a transaction, or nothing of it.
	 * @param deadline the time after which no request is sent
	 */
	CommitResult commit(Transaction transaction, Deadline deadline);

	/** Reads the changes after a revision, in one consistent read. */
	Changes changesAfter(long revision, Deadline deadline);

	/**
	 * Returns how often reads have shown that the server went back in time. Only a
	 * backend whose revisions can hide this must count. Sends no request.
	 */
	default long restores() {
		return 0;
	}

	/**
	 * Registers a callback for changes, if the server supports notifications.
	 * Notifications may be lost, so polling continues at a longer interval.
	 * @param changed returns immediately
	 */
	default void listen(Runnable changed) {
	}

	/** Closes connections. Returns within seconds even if the server is unavailable. */
	@Override
	void close();

	/**
	 * State of a session on the server.
	 *
	 * @param renewals how often the session was renewed
	 * @param server identifies the start of the server that responded: a restart or a
	 * failover changes it immediately, before any write
	 * @param imported whether it may have been copied from another store, even if it is
	 * new in this one
	 */
	record SessionState(String id, Duration ttl, long renewals, String server, boolean imported) {

		public SessionState(String id, Duration ttl, long renewals, String server) {
			this(id, ttl, renewals, server, false);
		}

	}

	/**
	 * Changes after some revision.
	 *
	 * @param oldest the oldest revision after which no change was discarded
	 */
	record Changes(long revision, long oldest, List<Change> changes) {

		/** Groups events of any order by their revisions. */
		public static Changes of(long revision, long oldest, List<WatchEvent> events) {
			Map<Long, List<WatchEvent>> byRevision = events.stream()
				.collect(Collectors.groupingBy(WatchEvent::revision, TreeMap::new, Collectors.toList()));
			return new Changes(revision, oldest,
					byRevision.entrySet().stream().map((each) -> new Change(each.getKey(), each.getValue())).toList());
		}

	}

	/** Time limit of one request. */
	interface Deadline {

		/**
		 * Returns the remaining time.
		 * @return the time, negative once the deadline has passed
		 */
		Duration left();

		/**
		 * Waits briefly before a retry.
		 * @return whether there is time for one
		 */
		boolean backOff();

	}

}
