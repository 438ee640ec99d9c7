package dev.sm.internal.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Compare;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;

/**
 * The linearizable core of a coordination store in virtual time. Its clock runs at a rate
 * of its own.
 */
public final class SimulatedStore {

	private final SimulationTimeline time;

	private final double rate;

	private final TreeMap<String, Entry> entries = new TreeMap<>();

	private final Map<String, Lease> sessions = new TreeMap<>();

	private final List<WatchEvent> history = new ArrayList<>();

	private final TreeMap<Long, Long> revisionsByNanos = new TreeMap<>();

	private final List<BiConsumer<List<WatchEvent>, Long>> listeners = new ArrayList<>();

	private long revision = 1;

	private long compactedRevision;

	private int lastSession;

	public SimulatedStore(SimulationTimeline time, double rate) {
		this.time = time;
		this.rate = rate;
	}

	public String open(long ttlNanos) {
		String id = "s" + ++this.lastSession;
		this.sessions.put(id, new Lease(ttlNanos, 0));
		renew(id);
		return id;
	}

	public boolean renew(String id) {
		Lease lease = this.sessions.get(id);
		if (lease == null) {
			return false;
		}
		long expiresAtNanos = this.time.nowNanos() + (long) (lease.ttlNanos() / this.rate);
		this.sessions.put(id, new Lease(lease.ttlNanos(), expiresAtNanos));
		this.time.at(expiresAtNanos, () -> expire(id));
		return true;
	}

	/** What a store does that has restarted: all sessions live on for their full time. */
	public void renewAll() {
		List.copyOf(this.sessions.keySet()).forEach(this::renew);
	}

	/**
	 * Loses everything, so that revisions go back.
	 * @param revision where they go on
	 */
	public void wipe(long revision) {
		this.entries.clear();
		this.sessions.clear();
		this.history.clear();
		this.revisionsByNanos.clear();
		this.compactedRevision = 0;
		this.revision = revision;
		List.copyOf(this.listeners).forEach((listener) -> listener.accept(List.of(), -1L));
	}

	/** Forgets what happened before, so that watches have to begin again. */
	public void compact() {
		this.history.clear();
		this.compactedRevision = this.revision;
	}

	/** Whether what came after a revision is forgotten. */
	public boolean isCompacted(long afterRevision) {
		return afterRevision < this.compactedRevision;
	}

	private void expire(String id) {
		Lease lease = this.sessions.get(id);
		if (lease != null && lease.expiresAtNanos() <= this.time.nowNanos()) {
			this.time.note("store", "session " + id + " ends");
			close(id);
		}
	}

	public void close(String id) {
		if (this.sessions.remove(id) == null) {
			return;
		}
		List<String> bound = this.entries.values()
			.stream()
			.filter((entry) -> id.equals(entry.sessionId()))
			.map(Entry::key)
			.toList();
		if (!bound.isEmpty()) {
			this.revision++;
			publish(bound.stream().map(this::remove).toList());
		}
	}

	private WatchEvent remove(String key) {
		this.entries.remove(key);
		return new WatchEvent(key, this.revision, null);
	}

	public CommitResult commit(Transaction transaction) {
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() != null
					&& !this.sessions.containsKey(put.sessionId())) {
				throw new SessionLostException(put.sessionId());
			}
		}
		if (!transaction.compares().stream().allMatch(this::holds)) {
			return new CommitResult(false, this.revision);
		}
		this.revision++;
		List<WatchEvent> events = new ArrayList<>();
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put) {
				Entry entry = new Entry(put.key(), put.value(), this.revision, put.sessionId());
				this.entries.put(put.key(), entry);
				events.add(new WatchEvent(put.key(), this.revision, entry));
			}
			else if (this.entries.containsKey(operation.key())) {
				events.add(remove(operation.key()));
			}
		}
		publish(events);
		return new CommitResult(true, this.revision);
	}

	private boolean holds(Compare compare) {
		Entry entry = this.entries.get(compare.key());
		return ((entry != null) ? entry.revision() : 0) == compare.revision();
	}

	private void publish(List<WatchEvent> events) {
		this.history.addAll(events);
		this.revisionsByNanos.put(this.time.nowNanos(), this.revision);
		List.copyOf(this.listeners).forEach((listener) -> listener.accept(events, this.revision));
	}

	public Snapshot list(String prefix) {
		return new Snapshot(this.revision,
				this.entries.values().stream().filter((entry) -> Keys.covers(prefix, entry.key())).toList());
	}

	/**
	 * A list in which all registrations are as they were some time ago.
	 * @param prefix what to list
	 * @param lagNanos how long ago, in nanoseconds
	 * @return the list
	 */
	public Snapshot list(String prefix, long lagNanos) {
		if (lagNanos == 0) {
			return list(prefix);
		}
		Map.Entry<Long, Long> then = this.revisionsByNanos.floorEntry(this.time.nowNanos() - lagNanos);
		TreeMap<String, Entry> mixed = new TreeMap<>();
		list(prefix).entries().forEach((entry) -> mixed.put(entry.key(), entry));
		mixed.keySet().removeIf((key) -> key.startsWith(prefix + "/participants/"));
		for (WatchEvent event : this.history) {
			if (event.key().startsWith(prefix + "/participants/")
					&& event.revision() <= ((then != null) ? then.getValue() : 0)) {
				if (event.entry() != null) {
					mixed.put(event.key(), event.entry());
				}
				else {
					mixed.remove(event.key());
				}
			}
		}
		return new Snapshot(this.revision, List.copyOf(mixed.values()));
	}

	/** What happened after a revision, for a watch that starts late. */
	public List<WatchEvent> since(long revision) {
		return this.history.stream().filter((event) -> event.revision() > revision).toList();
	}

	public void listen(BiConsumer<List<WatchEvent>, Long> listener) {
		this.listeners.add(listener);
	}

	public void unlisten(BiConsumer<List<WatchEvent>, Long> listener) {
		this.listeners.remove(listener);
	}

	public long revision() {
		return this.revision;
	}

	private record Lease(long ttlNanos, long expiresAtNanos) {

	}

}
