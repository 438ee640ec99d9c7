package dev.sm.internal.state;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.state.StateCache.Access;
import dev.sm.internal.state.StateCache.Cached;
import dev.sm.internal.state.StateTable.Change;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.dao.TransientDataAccessResourceException;

/**
 * The storage of write-behind states. An update changes memory. Each ownership has a
 * buffer with the changes that the table lacks, and {@link #write()} empties the buffers.
 * An update is refused while its buffer has a change that is two intervals old, and that
 * bounds what a crash can lose. Thread-safe; starts no thread.
 */
final class WriteBehind implements Storage {

	private static final Logger logger = LoggerFactory.getLogger(WriteBehind.class);

	private static final int BATCH_ROWS = 500;

	/** Well below the smallest default of MySQL's {@code max_allowed_packet}. */
	private static final int BATCH_BYTES = 1024 * 1024;

	private static final int ROW_BYTES = 200;

	/** A broken connection fails the first attempt, and the pool then has a new one. */
	private static final int ATTEMPTS_IN_DROP = 3;

	private static final long NONE = Long.MAX_VALUE;

	private final ThrottledLogger failures = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final Map<Shard, Buffer> buffers = new ConcurrentHashMap<>();

	private final KeyLocks locks = new KeyLocks();

	private final StateTable table;

	private final StateCache cache;

	private final StateLosses losses;

	private final LongSupplier nanoTime;

	private final long maxDelay;

	private final long maxBytes;

	/** The size of all buffers. Guarded by this, as is their content. */
	private long bytes;

	private volatile @Nullable RuntimeException lastFailure;

	/**
	 * @param interval how often {@link #write()} is called
	 * @param maxBytes the size of all buffers at which updates wait
	 */
	WriteBehind(StateTable table, StateCache cache, StateLosses losses, LongSupplier nanoTime, Duration interval,
			long maxBytes) {
		this.table = table;
		this.cache = cache;
		this.losses = losses;
		this.nanoTime = nanoTime;
		this.maxDelay = 2 * interval.toNanos();
		this.maxBytes = maxBytes;
	}

	/** Begins an ownership, at its add or else at its first use. */
	Buffer open(Shard shard) {
		Buffer buffer = this.buffers.computeIfAbsent(shard, this::newBuffer);
		if (!buffer.opened && !buffer.closed) {
			buffer.writing.lock();
			try {
				if (!buffer.opened && this.table.open(shard)) {
					this.losses.found(shard);
				}
				buffer.opened = true;
			}
			finally {
				buffer.writing.unlock();
			}
		}
		return buffer;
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
	public Stored get(StateKey key, Shard shard) {
		Stored cached = this.cache.get(key, shard);
		if (cached != null) {
			return cached;
		}
		Buffer buffer = open(shard);
		return this.cache.load(key, shard, () -> {
			Change unwritten = buffer.changes.get(key);
			return (unwritten != null) ? unwritten.stored() : this.table.readLatest(key);
		});
	}

	@Override
	@SuppressWarnings("try")
	public void update(StateKey key, Shard shard, boolean expires, UnaryOperator<Stored> change) {
		Buffer buffer = open(shard);
		// before the lock too, so that the updates of a busy key do not wait in turns
		awaitRoom(buffer);
		try (KeyLocks.Lock lock = this.locks.lock(key, LOCK_TIMEOUT)) {
			Stored current = get(key, shard);
			Stored next = change.apply(current);
			if (next == current) {
				return;
			}
			Access write = this.cache.beginWrite(key);
			Outcome outcome = Outcome.ROLLED_BACK;
			try {
				add(buffer, new Change(key, shard, next));
				outcome = Outcome.COMMITTED;
			}
			finally {
				this.cache.endWrite(write, outcome, new Cached(shard, next, true));
			}
		}
	}

	private synchronized void add(Buffer buffer, Change change) {
		long now = awaitRoom(buffer);
		this.bytes += size(change) - size(buffer.changes.put(change.key(), change));
		buffer.since = Math.min(buffer.since, now);
		buffer.untakenSince = Math.min(buffer.untakenSince, now);
	}

	/**
	 * Waits for a write that is only slow, but not for one that fails. Returns the time.
	 */
	private synchronized long awaitRoom(Buffer buffer) {
		long waitingSince = NONE;
		while (!buffer.closed) {
			long now = this.nanoTime.getAsLong();
			if ((buffer.since == NONE || now - buffer.since < this.maxDelay) && this.bytes < this.maxBytes) {
				return now;
			}
			// by real time, because a simulated one does not pass while this thread waits
			waitingSince = Math.min(waitingSince, System.nanoTime());
			long left = this.maxDelay - (System.nanoTime() - waitingSince);
			RuntimeException failure = this.lastFailure;
			if (left <= 0 || failure != null || !await(left)) {
				String message = "A write-behind state was not updated, because earlier updates have not reached the "
						+ "database in time. Check the database and its pool";
				throw (failure != null) ? new TransientDataAccessResourceException(message, failure)
						: new TransientDataAccessResourceException(message);
			}
		}
		throw new ShardNotHeldException(buffer.shard.service(), buffer.shard.id(), buffer.shard.epoch());
	}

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
	 * Writes all buffers, those of many shards in one statement. That includes shards
	 * that were lost with a session: until they have a next owner, the fence lets them
	 * through.
	 */
	void write() {
		List<Buffer> batch = new ArrayList<>();
		try {
			int rows = 0;
			for (Buffer buffer : this.buffers.values()) {
				// a buffer that is locked is being written by its drop
				if ((!buffer.changes.isEmpty() || buffer.lost) && buffer.writing.tryLock()) {
					batch.add(buffer);
					rows += buffer.changes.size();
				}
				if (rows >= BATCH_ROWS) {
					writeAndUnlock(batch);
					rows = 0;
				}
			}
			writeAndUnlock(batch);
			this.lastFailure = null;
		}
		catch (RuntimeException ex) {
			this.lastFailure = ex;
			this.failures.atLevel(Level.WARN, "write")
				.log("Could not write the changes of write-behind states: {}. Their updates fail until that works",
						ex.toString());
		}
	}

	private void writeAndUnlock(List<Buffer> batch) {
		try {
			write(batch);
			for (Buffer buffer : batch) {
				if (buffer.closed) {
					finish(buffer);
				}
				// not earlier, because a late update would open it again
				if (buffer.lost) {
					this.buffers.remove(buffer.shard);
				}
			}
		}
		finally {
			batch.forEach((buffer) -> buffer.writing.unlock());
			batch.clear();
		}
	}

	/**
	 * Ends an ownership, at its drop. If that fails, {@link #write()} goes on trying, and
	 * the next owner reports what came too late.
	 */
	void close(Shard shard) {
		Buffer buffer = this.buffers.get(shard);
		if (buffer == null) {
			return;
		}
		refuseUpdates(buffer);
		buffer.writing.lock();
		try {
			for (int attempt = 0; attempt < ATTEMPTS_IN_DROP && buffer.opened
					&& ManagedShard.of(shard).isValid(); attempt++) {
				try {
					write(List.of(buffer));
					finish(buffer);
				}
				catch (RuntimeException ex) {
					this.failures.atLevel(Level.WARN, "drop")
						.log("Could not write the last changes of shard '{}': {}", shard.id(), ex.toString());
				}
			}
		}
		finally {
			buffer.writing.unlock();
		}
	}

	private synchronized void refuseUpdates(Buffer buffer) {
		buffer.closed = true;
		notifyAll();
	}

	/** Tells the next owner that nothing is missing. */
	private void finish(Buffer buffer) {
		if (buffer.opened && buffer.changes.isEmpty()) {
			this.table.close(buffer.shard);
			buffer.opened = false;
		}
	}

	/** Writes buffers that this thread has locked. */
	private void write(List<Buffer> batch) {
		List<Change> changes = take(batch);
		if (writeInParts(changes)) {
			forget(batch, changes);
		}
		else if (batch.size() > 1) {
			batch.forEach((buffer) -> write(List.of(buffer)));
		}
		else {
			Buffer overtaken = batch.get(0);
			refuseUpdates(overtaken);
			overtaken.opened = false;
			logger.warn("Shard '{}' of service '{}' has a later owner, so the last changes of {} keys are lost",
					overtaken.shard.id(), overtaken.shard.service(), overtaken.changes.size());
			forget(batch, take(batch));
		}
	}

	private synchronized List<Change> take(List<Buffer> batch) {
		batch.forEach((buffer) -> buffer.untakenSince = NONE);
		return batch.stream().flatMap((buffer) -> buffer.changes.values().stream()).toList();
	}

	private boolean writeInParts(List<Change> changes) {
		int from = 0;
		long size = 0;
		for (int to = 1; to <= changes.size(); to++) {
			size += size(changes.get(to - 1));
			if (to == changes.size() || to - from == BATCH_ROWS || size >= BATCH_BYTES) {
				if (!this.table.write(changes.subList(from, to))) {
					return false;
				}
				from = to;
				size = 0;
			}
		}
		return true;
	}

	private synchronized void forget(List<Buffer> batch, List<Change> written) {
		for (Change change : written) {
			Buffer buffer = this.buffers.get(change.shard());
			this.bytes -= (buffer != null && buffer.changes.remove(change.key(), change)) ? size(change) : 0;
		}
		batch.forEach((buffer) -> buffer.since = buffer.changes.isEmpty() ? NONE : buffer.untakenSince);
		notifyAll();
	}

	private static long size(@Nullable Change change) {
		return (change != null) ? ROW_BYTES + change.stored().size() : 0;
	}

	/** The changes of one ownership that the table lacks. */
	static final class Buffer {

		private final Shard shard;

		private final Map<StateKey, Change> changes = new ConcurrentHashMap<>();

		/** Keeps its statements in order. */
		private final ReentrantLock writing = new ReentrantLock();

		/** Whether the table has the note of this ownership. */
		private volatile boolean opened;

		private volatile boolean closed;

		/** Whether its shard is lost, so that the next write is its last. */
		private volatile boolean lost;

		/** The time of its oldest change. */
		private long since = NONE;

		/** The time of the oldest change that no write has taken. */
		private long untakenSince = NONE;

		private Buffer(Shard shard) {
			this.shard = shard;
		}

	}

}
