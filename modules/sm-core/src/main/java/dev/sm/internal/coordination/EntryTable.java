package dev.sm.internal.coordination;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import org.jspecify.annotations.Nullable;

/**
 * Table of the entries of a store whose state is in this process, with its latest
 * changes. It is passive, and does not know which sessions exist. Not thread-safe.
 */
public final class EntryTable {

	private final TreeMap<String, Entry> entries = new TreeMap<>();

	private final Map<String, Set<String>> keysBySession = new HashMap<>();

	private final LongUnaryOperator nextRevision;

	private final ChangeHistory history;

	private long revision;

	private long characters;

	/**
	 * Creates an empty table.
	 * @param historyCapacity the maximum size of the stored changes, in characters
	 * @param nextRevision returns a larger revision than the last one
	 */
	public EntryTable(int historyCapacity, long revision, LongUnaryOperator nextRevision) {
		this.history = new ChangeHistory(historyCapacity, revision);
		this.revision = revision;
		this.nextRevision = nextRevision;
	}

	/** Returns the revision of the last change. */
	public long revision() {
		return this.revision;
	}

	/** Returns the number of characters in all keys and values. */
	public long characters() {
		return this.characters;
	}

	public @Nullable Entry get(String key) {
		return this.entries.get(key);
	}

	/** Returns all entries in the order of their keys. */
	public Collection<Entry> all() {
		return Collections.unmodifiableCollection(this.entries.values());
	}

	/**
	 * Returns the entries below a prefix.
	 * @return the entries at the current revision
	 */
	public Snapshot list(String prefix) {
		List<Entry> found = new ArrayList<>();
		for (Entry entry : this.entries.tailMap(prefix).values()) {
			if (!entry.key().startsWith(prefix)) {
				break;
			}
			if (Keys.covers(prefix, entry.key())) {
				found.add(entry);
			}
		}
		return new Snapshot(this.revision, found);
	}

	/**
	 * Whether all compares of a transaction hold.
	 *
	 */
	public boolean allows(Transaction transaction) {
		return transaction.compares().stream().allMatch((compare) -> {
			Entry entry = this.entries.get(compare.key());
			return ((entry != null) ? entry.revision() : 0) == compare.revision();
		});
	}

	/** Executes operations as one change, unless they have no effect. */
	public void write(List<Operation> operations) {
		List<Operation> effective = operations.stream()
			.filter((operation) -> operation instanceof Operation.Put || this.entries.containsKey(operation.key()))
			.toList();
		if (effective.isEmpty()) {
			return;
		}
		this.revision = this.nextRevision.applyAsLong(this.revision);
		List<WatchEvent> events = new ArrayList<>();
		for (Operation operation : effective) {
			remove(operation.key());
			Entry entry = null;
			if (operation instanceof Operation.Put put) {
				entry = new Entry(put.key(), put.value(), this.revision, put.sessionId());
				add(entry);
			}
			events.add(new WatchEvent(operation.key(), this.revision, entry));
		}
		this.history.add(new Change(this.revision, events));
	}

	/** Removes the keys that are bound to a session. */
	public void removeKeysOf(String sessionId) {
		Set<String> keys = this.keysBySession.remove(sessionId);
		if (keys != null) {
			write(keys.stream().<Operation>map(Operation.Delete::new).toList());
		}
	}

	/**
	 * Adds an entry without a change, to restore a table.
	 * @param entry the entry, whose key is absent
	 */
	public void add(Entry entry) {
		this.entries.put(entry.key(), entry);
		this.characters += entry.key().length() + entry.value().length();
		if (entry.sessionId() != null) {
			this.keysBySession.computeIfAbsent(entry.sessionId(), (id) -> new TreeSet<>()).add(entry.key());
		}
	}

	private void remove(String key) {
		Entry entry = this.entries.remove(key);
		if (entry != null) {
			this.characters -= entry.key().length() + entry.value().length();
			if (entry.sessionId() != null) {
				this.keysBySession.computeIfPresent(entry.sessionId(),
						(id, keys) -> (keys.remove(key) && keys.isEmpty()) ? null : keys);
			}
		}
	}

	/**
	 * Returns the changes after a revision.
	 * @return the changes in order, or {@code null} if some of them were discarded
	 */
	public @Nullable List<Change> changesAfter(long revision) {
		return this.history.after(revision);
	}

}
