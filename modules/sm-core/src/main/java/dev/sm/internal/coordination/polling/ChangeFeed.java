package dev.sm.internal.coordination.polling;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;

import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.ChangeHistory;
import dev.sm.internal.coordination.HistoryWatch;
import dev.sm.internal.coordination.polling.PollingBackend.Changes;
import org.jspecify.annotations.Nullable;

/**
 * Feed of changes from a polled store to all watches of one instance. One thread polls;
 * others may add watches at the same time.
 */
final class ChangeFeed implements HistoryWatch.Source {

	private static final int HISTORY_CAPACITY = 8 * 1024 * 1024;

	private final String store;

	private final ConcurrentLinkedQueue<HistoryWatch> joining = new ConcurrentLinkedQueue<>();

	private final Set<HistoryWatch> watches = ConcurrentHashMap.newKeySet();

	private @Nullable ChangeHistory history;

	private long revision;

	private final AtomicBoolean ending = new AtomicBoolean();

	ChangeFeed(String store) {
		this.store = store;
	}

	/**
	 * Adds a watch, which the next poll serves first: only a poll that starts later knows
	 * whether the store ever had the watch's revision.
	 */
	void join(HistoryWatch watch) {
		this.joining.add(watch);
	}

	/** Lets the next poll report a gap to all watches. */
	void endWatches() {
		this.ending.set(true);
	}

	/**
	 * Reads new changes and wakes the watches.
	 * @param read reads the changes after a revision
	 * @return whether there were changes
	 */
	boolean poll(LongFunction<Changes> read) {
		List<HistoryWatch> joined = new ArrayList<>();
		for (HistoryWatch watch = this.joining.poll(); watch != null; watch = this.joining.poll()) {
			joined.add(watch);
		}
		if (this.ending.getAndSet(false)) {
			this.watches.forEach(HistoryWatch::lose);
			forgetAll();
		}
		this.watches.removeIf(HistoryWatch::isClosed);
		if (joined.isEmpty() && this.watches.isEmpty()) {
			forgetAll();
			return false;
		}
		try {
			return take(read, joined);
		}
		catch (RuntimeException ex) {
			this.joining.addAll(joined);
			throw ex;
		}
	}

	private boolean take(LongFunction<Changes> read, List<HistoryWatch> joined) {
		long after = position(joined);
		Changes changes = read.apply(after);
		boolean known = isKnown();
		if (known && (after < changes.oldest() || after > changes.revision())) {
			// the server has discarded changes, or was replaced by one that lacks some
			this.watches.forEach(HistoryWatch::lose);
			forgetAll();
			this.joining.addAll(joined);
			return true;
		}
		add(changes, Math.min(Math.max(after, changes.oldest()), changes.revision()));
		this.watches.addAll(joined);
		if (!changes.changes().isEmpty()) {
			this.watches.forEach(HistoryWatch::signal);
			return true;
		}
		joined.forEach(HistoryWatch::signal);
		return false;
	}

	private synchronized long position(List<HistoryWatch> joined) {
		return (this.history != null) ? this.revision
				: joined.stream().mapToLong(HistoryWatch::position).min().orElse(0);
	}

	private synchronized boolean isKnown() {
		return this.history != null;
	}

	private synchronized void forgetAll() {
		this.history = null;
	}

	private synchronized void add(Changes changes, long from) {
		ChangeHistory known = (this.history != null) ? this.history : new ChangeHistory(HISTORY_CAPACITY, from);
		for (Change change : changes.changes()) {
			if (change.revision() > from) {
				known.add(change);
			}
		}
		this.history = known;
		this.revision = changes.revision();
	}

	@Override
	public synchronized @Nullable List<Change> changesAfter(long after) {
		return (this.history != null && after <= this.revision) ? this.history.after(after) : null;
	}

	@Override
	public void forget(HistoryWatch watch) {
		this.watches.remove(watch);
	}

	void close() {
		this.joining.clear();
		this.watches.forEach(HistoryWatch::close);
	}

	@Override
	public String toString() {
		return this.store;
	}

}
