package dev.sm.internal.state.writebehind;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateCache.Access;
import dev.sm.internal.state.table.StateCache.CachedRow;
import dev.sm.internal.state.table.StateRow;
import dev.sm.internal.state.table.StateTable;
import dev.sm.internal.state.table.StateTable.Change;
import dev.sm.internal.state.table.WriteStrategy;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.dao.TransientDataAccessResourceException;

/**
 * The strategy for the write-behind states of one service: an update changes only memory,
 * and reaches the table later. Each ownership of a shard has a buffer of unwritten
 * changes, which {@link #flushAll()} writes at a fixed interval. While a buffer has a
 * change that is two intervals old, further updates of its shard wait or fail. That
 * limits how much a crash can lose. Thread-safe; starts no thread.
 */
public final class WriteBehind implements WriteStrategy {

	private static final Logger logger = LoggerFactory.getLogger(WriteBehind.class);

	/** The most rows that one statement writes. */
	private static final int BATCH_ROWS = 500;

	/** The estimated size of a buffered change, without its key and value. */
	private static final int ROW_OVERHEAD_BYTES = 200;

	/**
	 * How often a drop tries the final flush of its shard. One attempt is not enough: it
	 * may fail on a broken connection, which the pool then replaces.
	 */
	private static final int FINAL_FLUSH_ATTEMPTS = 3;

	/**
	 * Stands for no time at all. It is later than any real one, so {@code min} skips it.
	 */
	private static final long UNSET_NANOS = Long.MAX_VALUE;

	private final ThrottledLogger failureLog = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final Map<Shard, Buffer> buffers = new ConcurrentHashMap<>();

	private final KeyLocks locks = new KeyLocks();

	/** For each locked key, the change that is running. */
	private final Map<StateKey, RunningChange> runningChanges = new ConcurrentHashMap<>();

	private final StateTable table;

	private final StateCache cache;

	private final StateLosses losses;

	private final LongSupplier nanoTime;

	/**
	 * The age of a buffer's oldest change at which further updates have to wait. It is
	 * also the timeout of that wait for a caller that holds a connection.
	 */
	private final long maxAgeNanos;

	private final long maxBytes;

	/**
	 * The estimated size of the changes in all buffers. This field and the contents of
	 * the buffers are changed only under the monitor of this object.
	 */
	private long bufferedBytes;

	/** Why the last periodic flush failed, or {@code null} if it succeeded. */
	private volatile @Nullable RuntimeException lastFailure;

	/**
	 * Creates the strategy for one service.
	 * @param interval how often the caller will call {@link #flushAll()}
	 * @param maxBytes the total size of all buffers at which updates have to wait
	 */
	public WriteBehind(StateTable table, StateCache cache, StateLosses losses, LongSupplier nanoTime, Duration interval,
			long maxBytes) {
		this.table = table;
		this.cache = cache;
		this.losses = losses;
		this.nanoTime = nanoTime;
		this.maxAgeNanos = 2 * interval.toNanos();
		this.maxBytes = maxBytes;
	}

	/**
	 * Returns the buffer of a shard. The first call creates it, marks the shard as dirty
	 * in the table, and records a possible loss if the former owner has left its marker
	 * there. That is normally when the shard is added, or at its first use if it was
	 * added before any write-behind state was declared.
	 */
	public Buffer openBuffer(Shard shard) {
		Buffer buffer = this.buffers.computeIfAbsent(shard, this::newBuffer);
		if (buffer.markerNeeded && !buffer.closed) {
			buffer.flushLock.lock();
			try {
				// Guarantee S3: the marker is stored before the first update, so that the
				// next owner finds it after a crash, and reports a possible loss.
				if (buffer.markerNeeded && this.table.markDirty(shard)) {
					this.losses.record(shard);
				}
				buffer.markedDirty = true;
				buffer.markerNeeded = false;
			}
			finally {
				buffer.flushLock.unlock();
			}
		}
		return buffer;
	}

	/**
	 * Makes each buffer store its dirty marker again before its next update, because a
	 * failover may have lost it. The next crash would otherwise lose changes without a
	 * report.
	 */
	public void restoreDirtyMarkers() {
		this.buffers.values().forEach((buffer) -> buffer.markerNeeded = true);
	}

	private Buffer newBuffer(Shard shard) {
		Buffer buffer = new Buffer(shard);
		ManagedShard.of(shard).lost().thenRun(() -> {
			refuseUpdates(buffer);
			buffer.lost = true;
		});
		return buffer;
	}

	@Override
	public StateRow get(StateKey key, Shard shard) {
		awaitChangeThatHasSent(key);
		StateRow cached = this.cache.get(key, shard);
		if (cached != null) {
			return cached;
		}
		// Only the first read stores the marker. Later ones must work while writes fail.
		Buffer open = this.buffers.get(shard);
		Buffer buffer = (open != null && open.markedDirty) ? open : openBuffer(shard);
		return this.cache.load(key, shard, () -> {
			// The cache may have evicted a row whose change is still in the buffer, and
			// is newer than the table.
			Change unwritten = buffer.changes.get(key);
			return (unwritten != null) ? unwritten.row() : this.table.readLatest(key);
		});
	}

	/**
	 * Waits for a running change of a key if that has sent a message. The message does
	 * not wait for the change, so its listener could otherwise read the value from before
	 * it. A read inside a change never waits, because two changes could wait for each
	 * other.
	 */
	private void awaitChangeThatHasSent(StateKey key) {
		RunningChange running = this.runningChanges.get(key);
		if (running != null && running.hasSent() && RunningChange.current() == null) {
			this.locks.lock(key, KeyLocks.TIMEOUT).close();
		}
	}

	@Override
	public void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change) {
		Buffer buffer = openBuffer(shard);
		// Wait before taking the key's lock too, not only in addToBuffer(). Otherwise
		// the updates of a busy key would each wait out the timeout, one after another.
		awaitCapacity(buffer);
		RunningChange running = Objects.requireNonNull(RunningChange.current());
		try (KeyLocks.Lock _ = this.locks.lock(key, KeyLocks.TIMEOUT)) {
			this.runningChanges.put(key, running);
			StateRow current = get(key, shard);
			StateRow next = change.apply(current);
			if (next == current) {
				return;
			}
			Change unwritten = new Change(key, shard, next);
			Access write = this.cache.beginWrite(key);
			Outcome outcome = Outcome.ROLLED_BACK;
			try {
				addToBuffer(buffer, unwritten);
				outcome = Outcome.COMMITTED;
			}
			finally {
				this.cache.endWrite(write, outcome, new CachedRow(shard, next, true));
			}
		}
		finally {
			this.runningChanges.remove(key, running);
		}
	}

	/**
	 * Blocks the updates of a key until the returned lock is closed, and writes its
	 * buffered change. No flush can then overwrite what the caller does to the key's row.
	 */
	public KeyLocks.Lock flushAndLock(StateKey key, Shard shard) {
		Buffer buffer = openBuffer(shard);
		// A transaction may erase the same key twice.
		KeyLocks.Lock lock = this.locks.isHeldByThisThread(key) ? () -> {
		} : this.locks.lock(key, KeyLocks.TIMEOUT);
		if (buffer.changes.containsKey(key)) {
			buffer.flushLock.lock();
			try {
				flush(List.of(buffer));
			}
			catch (RuntimeException ex) {
				lock.close();
				throw ex;
			}
			finally {
				buffer.flushLock.unlock();
			}
		}
		return lock;
	}

	private synchronized void addToBuffer(Buffer buffer, Change change) {
		long nowNanos = awaitCapacity(buffer);
		this.bufferedBytes += sizeOf(change) - sizeOf(buffer.changes.put(change.key(), change));
		buffer.oldestChangeAtNanos = Math.min(buffer.oldestChangeAtNanos, nowNanos);
		buffer.newChangesSinceNanos = Math.min(buffer.newChangesSinceNanos, nowNanos);
	}

	/**
	 * Waits until a buffer may take another change: its oldest change is not too old, and
	 * the buffers are not full. It waits for a slow flush up to a timeout, but throws
	 * immediately if the last flush has failed or the buffer is closed.
	 * @return the current time in nanoseconds, from the monotonic clock {@link #nanoTime}
	 */
	private synchronized long awaitCapacity(Buffer buffer) {
		long waitingSinceNanos = UNSET_NANOS;
		while (!buffer.closed) {
			long nowNanos = this.nanoTime.getAsLong();
			// Guarantee S2: accept no update while an unwritten change is two intervals
			// old. Otherwise a crash could lose the updates of a longer period.
			if ((buffer.oldestChangeAtNanos == UNSET_NANOS || nowNanos - buffer.oldestChangeAtNanos < this.maxAgeNanos)
					&& this.bufferedBytes < this.maxBytes) {
				return nowNanos;
			}
			// Measure the timeout in real time. The injected clock may be simulated, and
			// would then not advance while this thread waits.
			waitingSinceNanos = Math.min(waitingSinceNanos, System.nanoTime());
			Duration timeout = this.table.maxWait(Duration.ofNanos(this.maxAgeNanos));
			long remainingNanos = timeout.toNanos() - (System.nanoTime() - waitingSinceNanos);
			RuntimeException failure = this.lastFailure;
			if (remainingNanos <= 0 || failure != null || !await(remainingNanos)) {
				String message = "A write-behind state was not updated, because earlier updates have not reached the "
						+ "database in time. Check the database and its pool";
				throw (failure != null) ? new TransientDataAccessResourceException(message, failure)
						: new TransientDataAccessResourceException(message);
			}
		}
		throw new ShardNotHeldException(buffer.shard.service(), buffer.shard.id(), buffer.shard.epoch());
	}

	/** Waits for a notification or the timeout. Returns false if interrupted. */
	private boolean await(long nanos) {
		try {
			TimeUnit.NANOSECONDS.timedWait(this, nanos);
			return true;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

	/**
	 * Writes the changes of all buffers to the table, combining many shards in one
	 * statement. A failure is logged, and the next call tries again. Shards that this
	 * instance has lost with its session are included: the fence accepts their changes
	 * until they have a new owner.
	 */
	public void flushAll() {
		List<Buffer> batch = new ArrayList<>();
		try {
			int rows = 0;
			for (Buffer buffer : this.buffers.values()) {
				// Skip a buffer that another thread has locked, as a drop does for its
				// final flush.
				if ((!buffer.changes.isEmpty() || buffer.lost) && buffer.flushLock.tryLock()) {
					batch.add(buffer);
					rows += buffer.changes.size();
				}
				if (rows >= BATCH_ROWS) {
					flushAndUnlock(batch);
					rows = 0;
				}
			}
			flushAndUnlock(batch);
			this.lastFailure = null;
		}
		catch (RuntimeException ex) {
			this.lastFailure = ex;
			this.failureLog.atLevel(Level.WARN, "write")
				.log("Could not write the changes of write-behind states: {}. Their updates fail until that works",
						ex.toString());
		}
	}

	/**
	 * Flushes buffers that this thread has locked, and cleans up those that are closed.
	 * Even after a failure, it unlocks them and empties the list.
	 */
	private void flushAndUnlock(List<Buffer> batch) {
		try {
			flush(batch);
			for (Buffer buffer : batch) {
				// Read this first: a buffer that is lost was closed before.
				boolean lost = buffer.lost;
				if (buffer.closed) {
					markCleanIfEmpty(buffer);
				}
				// Keep a closed buffer until its shard is lost. Otherwise a late update
				// would create a new buffer, and mark the shard as dirty again. Changes
				// that came during this flush need the next one.
				if (lost && buffer.changes.isEmpty()) {
					this.buffers.remove(buffer.shard);
				}
			}
		}
		finally {
			batch.forEach((buffer) -> buffer.flushLock.unlock());
			batch.clear();
		}
	}

	/**
	 * Refuses further updates of a shard that is being dropped, writes its remaining
	 * changes, and marks it as clean. If that fails, {@link #flushAll()} keeps trying. A
	 * next owner that comes first finds the dirty marker, and reports a possible loss.
	 */
	public void closeBuffer(Shard shard) {
		Buffer buffer = this.buffers.get(shard);
		if (buffer == null) {
			return;
		}
		refuseUpdates(buffer);
		buffer.flushLock.lock();
		try {
			for (int attempt = 0; attempt < FINAL_FLUSH_ATTEMPTS && buffer.markedDirty
					&& ManagedShard.of(shard).isValid(); attempt++) {
				try {
					flush(List.of(buffer));
					markCleanIfEmpty(buffer);
				}
				catch (RuntimeException ex) {
					this.failureLog.atLevel(Level.WARN, "drop")
						.log("Could not write the last changes of shard '{}': {}", shard.id(), ex.toString());
				}
			}
		}
		finally {
			buffer.flushLock.unlock();
		}
	}

	private synchronized void refuseUpdates(Buffer buffer) {
		buffer.closed = true;
		notifyAll();
	}

	/**
	 * Removes a shard's dirty marker if all its changes are written, so that the next
	 * owner reports no loss. The buffer must be closed.
	 */
	private void markCleanIfEmpty(Buffer buffer) {
		// Guarantee S3: removing the marker while changes are unwritten would hide their
		// loss from the next owner.
		if (buffer.markedDirty && buffer.changes.isEmpty()) {
			this.table.markClean(buffer.shard);
			buffer.markedDirty = false;
		}
	}

	/**
	 * Writes the changes of buffers that this thread has locked. The table refuses a
	 * statement if any of its shards has a later owner. The buffers are then written one
	 * by one to find that shard, whose changes are discarded.
	 */
	private void flush(List<Buffer> batch) {
		List<Change> changes = snapshotChanges(batch);
		if (writeInChunks(changes)) {
			removeFlushed(batch, changes);
		}
		else if (batch.size() > 1) {
			batch.forEach((buffer) -> flush(List.of(buffer)));
		}
		else {
			Buffer fencedOut = batch.get(0);
			refuseUpdates(fencedOut);
			fencedOut.markedDirty = false;
			logger.warn("Shard '{}' of service '{}' has a later owner, so the last changes of {} keys are lost",
					fencedOut.shard.id(), fencedOut.shard.service(), fencedOut.changes.size());
			removeFlushed(batch, snapshotChanges(batch));
		}
	}

	/**
	 * Returns the current changes of some buffers, for a flush. The changes stay in the
	 * buffers until they are written, so that reads find them and a failed flush loses
	 * nothing.
	 */
	private synchronized List<Change> snapshotChanges(List<Buffer> batch) {
		batch.forEach((buffer) -> buffer.newChangesSinceNanos = UNSET_NANOS);
		return batch.stream().flatMap((buffer) -> buffer.changes.values().stream()).toList();
	}

	/**
	 * Writes changes in statements of limited size. Returns false as soon as the table
	 * refuses one, because a shard has a later owner.
	 */
	private boolean writeInChunks(List<Change> changes) {
		return Batches.split(changes, BATCH_ROWS, this.table.packets().batchBytes(), WriteBehind::sizeOf)
			.stream()
			.allMatch(this.table::write);
	}

	/**
	 * Removes flushed changes from their buffers, and wakes the updates that wait for
	 * capacity. A key that was updated again during the flush keeps its newer change.
	 */
	private synchronized void removeFlushed(List<Buffer> batch, List<Change> written) {
		for (Change change : written) {
			Buffer buffer = this.buffers.get(change.shard());
			this.bufferedBytes -= (buffer != null && buffer.changes.remove(change.key(), change)) ? sizeOf(change) : 0;
		}
		batch.forEach((buffer) -> buffer.oldestChangeAtNanos = buffer.changes.isEmpty() ? UNSET_NANOS
				: buffer.newChangesSinceNanos);
		notifyAll();
	}

	private static long sizeOf(@Nullable Change change) {
		return (change != null) ? ROW_OVERHEAD_BYTES + 3L * change.key().key().length() + change.row().jsonBytes() : 0;
	}

	/**
	 * The changes that were made under one ownership of a shard, and are not yet in the
	 * table. Only the latest change of each key is kept.
	 */
	static final class Buffer {

		private final Shard shard;

		private final Map<StateKey, Change> changes = new ConcurrentHashMap<>();

		/**
		 * Held while this buffer's changes or its dirty marker are written, so that the
		 * statements of different threads cannot overtake each other.
		 */
		private final ReentrantLock flushLock = new ReentrantLock();

		/** Whether this ownership has its dirty marker in the table. */
		private volatile boolean markedDirty;

		/** Whether the marker has to be stored before the next update. */
		private volatile boolean markerNeeded = true;

		/**
		 * Whether updates are refused, because the shard is being dropped, is lost, or
		 * has a later owner.
		 */
		private volatile boolean closed;

		/**
		 * Whether the ownership has ended. The buffer is then removed after its next
		 * successful flush.
		 */
		private volatile boolean lost;

		/** When the oldest unwritten change was made, in nanoseconds. */
		private long oldestChangeAtNanos = UNSET_NANOS;

		/**
		 * When the first change was made that the latest flush does not include, in
		 * nanoseconds. It becomes {@link #oldestChangeAtNanos} when that flush has
		 * succeeded.
		 */
		private long newChangesSinceNanos = UNSET_NANOS;

		private Buffer(Shard shard) {
			this.shard = shard;
		}

	}

}
