package dev.sm.internal.coordination;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Buffer of the latest changes of a store, so that watches can start in the past and fall
 * behind. Not thread-safe.
 */
public final class ChangeHistory {

	private final Deque<Change> changes = new ArrayDeque<>();

	private final int capacity;

	private int weight;

	/** All changes with larger revisions are in the buffer. */
	private long floor;

	/**
	 * Creates an empty history.
	 * @param capacity the maximum size of the changes, in characters
	 * @param floor the current revision of the store
	 */
	public ChangeHistory(int capacity, long floor) {
		this.capacity = capacity;
		this.floor = floor;
	}

	/**
	 * Adds a change, and discards the oldest ones if there are too many.
	 * @param change the change, of a larger revision than the last one
	 */
	public void add(Change change) {
		this.changes.addLast(change);
		this.weight += change.weight();
		while (this.weight > this.capacity) {
			Change forgotten = this.changes.removeFirst();
			this.weight -= forgotten.weight();
			this.floor = forgotten.revision();
		}
	}

	/**
	 * Returns the changes after a revision.
	 * @return the changes in order, or {@code null} if some of them were discarded
	 */
	public @Nullable List<Change> after(long revision) {
		if (revision < this.floor) {
			return null;
		}
		List<Change> later = new ArrayList<>();
		Iterator<Change> backwards = this.changes.descendingIterator();
		while (backwards.hasNext()) {
			Change change = backwards.next();
			if (change.revision() <= revision) {
				break;
			}
			later.add(change);
		}
		Collections.reverse(later);
		return later;
	}

}
