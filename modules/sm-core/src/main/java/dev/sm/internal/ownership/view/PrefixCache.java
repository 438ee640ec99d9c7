package dev.sm.internal.ownership.view;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import org.jspecify.annotations.Nullable;

/**
 * Follows all keys below one prefix for a {@link ServiceCache}, and reports their changes
 * to a listener. It lists the keys, watches them from the revision of that list, and
 * lists them again whenever the watch may have missed a change.
 * <p>
 * A write of this instance is reported as soon as the store confirms it, without waiting
 * for the watch. The watch may then still deliver older changes of the same key. They are
 * skipped, because the key would otherwise go back to an earlier value.
 */
final class PrefixCache {

	private final String prefix;

	private final BiConsumer<String, @Nullable Entry> listener;

	/** The revision of each write of this instance that the watch has yet to reach. */
	private final Map<String, Long> ownWrites = new HashMap<>();

	/** The keys that exist as far as the listener knows. */
	private final Set<String> known = new HashSet<>();

	private final RetryTimer backoff = new RetryTimer();

	private State state = State.UNREAD;

	/** Whether another list was requested after the last one began. */
	private boolean refreshRequested;

	/** The revision of the last list, or 0 before the first one. */
	private long listRevision;

	/** The revision up to which the list and the watch have delivered all changes. */
	private long seenRevision;

	/** The highest revision that the listener may know, also from own writes. */
	private long knownRevision;

	/** The list in progress will include all changes up to this revision. */
	private long expectedRevision;

	private long watchId;

	/**
	 * Creates a cache that may take keys over from the caches that it replaces.
	 * @param known the keys that the listener knows already. Those below the prefix are
	 * reported as deleted if the first list lacks them
	 * @param knownRevision the highest revision that the listener may have seen
	 */
	PrefixCache(String prefix, Set<String> known, long knownRevision, BiConsumer<String, @Nullable Entry> listener) {
		this.knownRevision = knownRevision;
		this.prefix = prefix;
		this.listener = listener;
		for (String key : known) {
			if (Keys.covers(prefix, key)) {
				this.known.add(key);
			}
		}
	}

	/** Whether no change is known to be missing. */
	boolean synced() {
		return this.state == State.WATCHING && !this.refreshRequested;
	}

	long listRevision() {
		return this.listRevision;
	}

	long knownRevision() {
		return Math.max(this.knownRevision, this.seenRevision);
	}

	long watchId() {
		return this.watchId;
	}

	Set<String> known() {
		return this.known;
	}

	/** Requests a new list. Until it has arrived, {@link #synced()} is false. */
	void refresh() {
		this.refreshRequested = true;
	}

	/** Starts a list if one is needed, and no backoff delays it. */
	void advance(ActionQueue out, long nowNanos) {
		if (this.state == State.LISTING || synced() || this.backoff.waiting(nowNanos)) {
			return;
		}
		unwatch(out);
		this.ownWrites.clear();
		this.expectedRevision = knownRevision();
		this.state = State.LISTING;
		this.refreshRequested = false;
		out.list(this.prefix, (snapshot, reason, listedAtNanos) -> listed(out, snapshot, reason, listedAtNanos));
	}

	private void listed(ActionQueue out, @Nullable Snapshot snapshot, String reason, long nowNanos) {
		if (this.state == State.CLOSED) {
			return;
		}
		if (snapshot == null) {
			this.state = State.UNREAD;
			this.backoff.failed(nowNanos);
			out.detail("could not read keys. Retrying: " + reason);
			return;
		}
		this.backoff.succeeded();
		if (snapshot.revision() < this.seenRevision) {
			// The revision has gone back, so the store was replaced or restored. The
			// revisions of our earlier writes would hide its keys.
			this.ownWrites.clear();
		}
		replace(snapshot);
		this.listRevision = snapshot.revision();
		this.seenRevision = snapshot.revision();
		this.knownRevision = this.ownWrites.values().stream().reduce(0L, Math::max);
		this.expectedRevision = 0;
		this.state = State.WATCHING;
		this.watchId = out.nextId();
		out.add(new ServiceAction.Watch(this.watchId, this.prefix, snapshot.revision()));
	}

	private void replace(Snapshot snapshot) {
		Set<String> gone = new HashSet<>(this.known);
		for (Entry entry : snapshot.entries()) {
			gone.remove(entry.key());
			change(entry.key(), snapshot.revision(), entry);
		}
		gone.forEach((key) -> change(key, snapshot.revision(), null));
	}

	void watched(List<WatchEvent> events, long revision) {
		this.seenRevision = revision;
		events.forEach((event) -> change(event.key(), event.revision(), event.entry()));
	}

	void gap(ActionQueue out, String reason, long nowNanos) {
		out.detail("changes may have been missed. Reading all keys again: " + reason);
		this.watchId = 0;
		this.state = State.UNREAD;
		this.backoff.failed(nowNanos);
	}

	/** Reports the changes of a transaction that this instance has committed. */
	void applied(Transaction transaction, long revision) {
		// The watch or a list covers this revision already. Applying such a late response
		// could overwrite a newer value.
		if (revision <= Math.max(this.seenRevision, this.expectedRevision)) {
			return;
		}
		this.knownRevision = Math.max(this.knownRevision, revision);
		for (Operation operation : transaction.operations()) {
			if (Keys.covers(this.prefix, operation.key())) {
				Entry entry = (operation instanceof Operation.Put put)
						? new Entry(put.key(), put.value(), revision, put.sessionId()) : null;
				change(operation.key(), revision, entry);
				this.ownWrites.merge(operation.key(), revision, Math::max);
			}
		}
	}

	private void change(String key, long revision, @Nullable Entry entry) {
		Long own = this.ownWrites.get(key);
		if (own != null) {
			if (revision < own) {
				return;
			}
			this.ownWrites.remove(key);
			if (revision == own) {
				// The listener got this change with the response to the write.
				return;
			}
		}
		if (entry != null) {
			this.known.add(key);
		}
		else {
			this.known.remove(key);
		}
		this.listener.accept(key, entry);
	}

	/** Ends the watch, without reporting the keys as deleted. */
	void close(ActionQueue out) {
		this.state = State.CLOSED;
		unwatch(out);
	}

	private void unwatch(ActionQueue out) {
		if (this.watchId != 0) {
			out.add(new ServiceAction.Unwatch(this.watchId));
			this.watchId = 0;
		}
	}

	void wake(NextDeadline wakeUp, long nowNanos) {
		this.backoff.wake(wakeUp, nowNanos);
	}

	private enum State {

		UNREAD, LISTING, WATCHING, CLOSED

	}

}
