package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.HistoryWatch;
import org.jspecify.annotations.Nullable;

/**
 * Replica of the state on this instance, up to the last log entry that was applied here.
 * It locks the state, and notifies watches and callers that wait for an entry.
 * Thread-safe; no listener is called under the lock.
 */
final class LocalReplica implements HistoryWatch.Source {

	private final Set<HistoryWatch> watches = ConcurrentHashMap.newKeySet();

	private final TreeMap<Long, List<CompletableFuture<Void>>> waiting = new TreeMap<>();

	private RaftState state = new RaftState();

	private long applied = -1;

	/** The size of all commands since the last snapshot, in bytes. */
	private long bytesSinceSnapshot;

	CommandResult apply(long term, long index, @Nullable Long stampNanos, RaftCommand command, int bytes) {
		List<CompletableFuture<Void>> reached;
		CommandResult outcome;
		boolean changed;
		synchronized (this) {
			long before = this.state.revision();
			outcome = this.state.apply(term, stampNanos, command);
			changed = this.state.revision() != before;
			this.bytesSinceSnapshot += bytes;
			reached = markApplied(index);
		}
		notifyWaiters(reached, changed);
		return outcome;
	}

	/**
	 * Restores the state from a snapshot, or an empty one.
	 * @param index the last log entry that it includes, or -1
	 */
	void restore(RaftState restored, long index) {
		List<CompletableFuture<Void>> reached;
		synchronized (this) {
			this.state = restored;
			this.bytesSinceSnapshot = 0;
			reached = markApplied(index);
		}
		notifyWaiters(reached, true);
	}

	private List<CompletableFuture<Void>> markApplied(long index) {
		this.applied = index;
		NavigableMap<Long, List<CompletableFuture<Void>>> done = this.waiting.headMap(index, true);
		List<CompletableFuture<Void>> reached = new ArrayList<>();
		done.values().forEach(reached::addAll);
		done.clear();
		return reached;
	}

	@SuppressWarnings("NullAway") // the only value of Void
	private void notifyWaiters(List<CompletableFuture<Void>> reached, boolean changed) {
		reached.forEach((future) -> future.complete(null));
		if (changed) {
			this.watches.forEach(HistoryWatch::signal);
		}
	}

	/** Returns a stage that completes once a log entry has been applied here. */
	@SuppressWarnings("NullAway") // the only value of Void
	synchronized CompletableFuture<Void> whenApplied(long index) {
		if (index <= this.applied) {
			return CompletableFuture.completedFuture(null);
		}
		CompletableFuture<Void> reached = new CompletableFuture<>();
		this.waiting.computeIfAbsent(index, (any) -> new ArrayList<>()).add(reached);
		return reached;
	}

	/** Removes the callers that no longer wait. */
	synchronized void forgetDone() {
		this.waiting.values().forEach((futures) -> futures.removeIf(CompletableFuture::isDone));
		this.waiting.values().removeIf(List::isEmpty);
	}

	synchronized <T extends @Nullable Object> T read(Function<RaftState, T> reader) {
		return reader.apply(this.state);
	}

	/**
	 * Reads the state if a log entry has been applied here. While the replica is rebuilt,
	 * an entry may be missing that was applied before.
	 * @return supplies the result; {@code null} if the entry has not been applied
	 */
	synchronized <T extends @Nullable Object> @Nullable Supplier<T> readAt(long index, Function<RaftState, T> reader) {
		if (index > this.applied) {
			return null;
		}
		T value = reader.apply(this.state);
		return () -> value;
	}

	synchronized void write(Encoder out) throws IOException {
		this.state.write(out);
		this.bytesSinceSnapshot = 0;
	}

	/**
	 * Whether a new snapshot is due, so that the log can be truncated.
	 * @param bytes the size of the commands after which one is due
	 * @return whether it is due; {@code true} once only
	 */
	synchronized boolean claimSnapshotIfDue(long bytes) {
		boolean due = this.bytesSinceSnapshot >= bytes;
		if (due) {
			this.bytesSinceSnapshot = 0;
		}
		return due;
	}

	void add(HistoryWatch watch) {
		this.watches.add(watch);
	}

	@Override
	public void forget(HistoryWatch watch) {
		this.watches.remove(watch);
	}

	@Override
	public @Nullable List<Change> changesAfter(long revision) {
		return read((state) -> state.changesAfter(revision));
	}

	/**
	 * Ends all watches with a gap, because this replica may have reported changes that
	 * the group did not commit.
	 */
	void loseWatches() {
		this.watches.forEach(HistoryWatch::lose);
	}

	void closeWatches() {
		this.watches.forEach(HistoryWatch::close);
	}

	@Override
	public String toString() {
		return "this member's copy of the store";
	}

}
