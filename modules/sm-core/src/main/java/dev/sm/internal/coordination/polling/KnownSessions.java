package dev.sm.internal.coordination.polling;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.coordination.polling.PollingBackend.SessionState;

/**
 * Sessions that this instance has seen in a polled store, and which of them are
 * {@linkplain dev.sm.internal.coordination.SessionWitness confirmed}. A session that
 * appears beside one of this instance was opened in this store, unless it shows signs of
 * an import. Any other is in doubt until its count of renewals grows. Passive, and not
 * thread-safe.
 */
final class KnownSessions {

	private final Map<String, SessionState> doubted = new HashMap<>();

	private final Set<String> confirmed = new HashSet<>();

	private Set<String> present = Set.of();

	/**
	 * Processes the sessions that were read.
	 * @param own the sessions of this instance, including one that it is opening
	 */
	News see(List<SessionState> sessions, Set<String> own) {
		boolean joined = sessions.stream().anyMatch((session) -> own.contains(session.id()));
		boolean arrival = false;
		boolean confirmation = false;
		Set<String> ids = new HashSet<>();
		for (SessionState session : sessions) {
			String id = session.id();
			ids.add(id);
			arrival |= !this.present.contains(id) && !own.contains(id);
			SessionState before = this.doubted.remove(id);
			if (!session.imported() && ((before != null) ? session.renewals() > before.renewals() : joined)) {
				confirmation |= this.confirmed.add(id);
			}
			else if (!this.confirmed.contains(id)) {
				this.doubted.put(id, session);
			}
		}
		this.present = ids;
		this.doubted.keySet().retainAll(ids);
		this.confirmed.retainAll(ids);
		return new News(arrival, confirmation);
	}

	boolean isPresent(String id) {
		return this.present.contains(id);
	}

	boolean isConfirmed(String id) {
		return this.confirmed.contains(id);
	}

	boolean hasDoubts() {
		return !this.doubted.isEmpty();
	}

	/**
	 * What a read has shown.
	 *
	 * @param arrival whether another instance has a new session
	 * @param confirmation whether a session is newly confirmed
	 */
	record News(boolean arrival, boolean confirmation) {

	}

}
