package dev.sm.internal.ownership.runtime;

import dev.sm.coordination.Entry;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.ServiceState;

/**
 * Tells a {@link GracefulShutdown} whether any participant can take over its shards. The
 * watch lags behind the store, and may not show an instance that has just started. So the
 * registrations are read again before the answer is no. Otherwise the shards would be
 * dropped without a handoff, although a successor exists. Not thread-safe.
 */
final class SuccessorSearch {

	private final String id;

	private final ServiceState state;

	private final ActionQueue out;

	/** The store is read at most once for each version of the state. */
	private long versionAtLastRead = -1;

	private boolean reading;

	private boolean noneInStore;

	SuccessorSearch(String id, ServiceState state, ActionQueue out) {
		this.id = id;
		this.state = state;
		this.out = out;
	}

	/**
	 * Returns whether no participant can take over, and starts a read if that is unknown.
	 * If the read fails, the watch decides.
	 */
	boolean pollNoSuccessor() {
		if (this.state.registrations()
			.entrySet()
			.stream()
			.anyMatch((known) -> canTakeOver(known.getKey(), known.getValue().value()))) {
			this.noneInStore = false;
		}
		else if (!this.noneInStore && !this.reading && this.versionAtLastRead != this.state.version()) {
			read();
		}
		return this.noneInStore;
	}

	private void read() {
		this.reading = true;
		this.versionAtLastRead = this.state.version();
		this.out.list(this.state.keys().participants(), (snapshot, reason, nowNanos) -> {
			this.reading = false;
			this.noneInStore = snapshot == null || snapshot.entries().stream().noneMatch(this::canTakeOver);
		});
	}

	private boolean canTakeOver(Entry entry) {
		try {
			return canTakeOver(this.state.keys().path(entry.key()).name(), Registration.decode(entry.value()));
		}
		catch (CorruptDocumentException ex) {
			return false;
		}
	}

	private boolean canTakeOver(String other, Registration registration) {
		return !other.equals(this.id) && !registration.draining() && registration.weight() > 0
				&& !this.state.drains().contains(other);
	}

}
