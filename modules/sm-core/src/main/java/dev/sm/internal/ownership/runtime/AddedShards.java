package dev.sm.internal.ownership.runtime;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.ReflectionUtils;

/**
 * Tracks the shards that a handler has added, so that they can be dropped as soon as the
 * session ends. Waiting for the state machine could take too long: it may be busy, and
 * another instance may add the shards a moment later. When the state machine requests the
 * same drop afterwards, the handler is not called again, and the request gets the result
 * of the first call. Thread-safe.
 */
final class AddedShards {

	private static final Logger logger = LoggerFactory.getLogger(ShardingRuntime.class);

	private final ShardCallback callback;

	private final Executor threads;

	private final LongSupplier clock;

	private final Map<String, Added> added = new ConcurrentHashMap<>();

	/**
	 * The number of drops that began when another instance may have owned the shard
	 * already.
	 */
	private final AtomicLong lateDrops = new AtomicLong();

	/**
	 * @param threads run the drops after the end of a session
	 * @param clock the monotonic time in nanoseconds
	 */
	AddedShards(ShardCallback callback, Executor threads, LongSupplier clock) {
		this.callback = callback;
		this.threads = threads;
		this.clock = clock;
	}

	/** Drops the shards of a session that has ended. */
	void expire(SessionValidity session) {
		Expiry expiry = new Expiry(session.earliestExpiryNanos());
		this.added.values().forEach((shard) -> {
			if (shard.expire(expiry)) {
				this.threads.execute(shard.drop);
			}
		});
		expiry.countDown();
	}

	/**
	 * Returns how many shards were dropped so late that another instance may have owned
	 * them already.
	 */
	long lateDrops() {
		return this.lateDrops.get();
	}

	/**
	 * Has the handler add a shard. If the shard was lost while the call waited for a
	 * thread, the handler gets neither this add nor the later drop.
	 */
	void add(Shard shard) throws Exception {
		if (!ManagedShard.of(shard).isValid()) {
			return;
		}
		Added entry = new Added(shard);
		this.added.put(shard.id(), entry);
		if (entry.tryBeginAdd()) {
			try {
				this.callback.add(shard);
			}
			finally {
				entry.endAdd();
			}
		}
	}

	void drop(Shard shard) throws Exception {
		Added entry = this.added.remove(shard.id());
		if (entry != null) {
			entry.dropAndWait();
		}
	}

	/**
	 * An added shard. Both the end of the session and the state machine may start its
	 * drop, and the {@link FutureTask} ensures that it runs only once.
	 */
	private final class Added {

		private final Shard shard;

		private final FutureTask<@Nullable Void> drop = new FutureTask<>(this::callHandler);

		private boolean adding;

		private @Nullable Expiry expiry;

		private volatile @Nullable Thread thread;

		private Added(Shard shard) {
			this.shard = shard;
		}

		private synchronized boolean tryBeginAdd() {
			this.adding = this.expiry == null;
			return this.adding;
		}

		/** Ends an add, and drops the shard if the session has ended meanwhile. */
		private void endAdd() {
			if (markAddEnded()) {
				this.drop.run();
			}
		}

		private synchronized boolean markAddEnded() {
			this.adding = false;
			return this.expiry != null;
		}

		/**
		 * Processes the end of the session.
		 * @return whether to drop the shard now; otherwise its add is still running, and
		 * the drop follows it
		 */
		private synchronized boolean expire(Expiry expiry) {
			if (ManagedShard.of(this.shard).isValid() || this.expiry != null) {
				return false;
			}
			ManagedShard.of(this.shard).signalLoss();
			this.expiry = expiry;
			expiry.expectDrop();
			return !this.adding;
		}

		private @Nullable Void callHandler() throws Exception {
			Expiry ended = this.expiry;
			if (ended != null) {
				ended.dropBegins();
			}
			this.thread = Thread.currentThread();
			try {
				AddedShards.this.callback.drop(this.shard);
				return null;
			}
			finally {
				this.thread = null;
			}
		}

		/** Drops the shard, or waits for a drop that has started already. */
		private void dropAndWait() throws Exception {
			this.drop.run();
			while (true) {
				try {
					this.drop.get();
					return;
				}
				catch (InterruptedException ex) {
					// The interrupt means that the drop has timed out, so pass it on to
					// the thread that runs the handler.
					Thread other = this.thread;
					if (other != null) {
						other.interrupt();
					}
				}
				catch (ExecutionException ex) {
					ReflectionUtils.rethrowException(Objects.requireNonNull(ex.getCause()));
				}
			}
		}

	}

	/**
	 * The drops that the end of one session causes. When the last one has begun, it logs
	 * how many began so late that another instance may have owned the shard already.
	 */
	private final class Expiry {

		private final long earliestTakeoverNanos;

		/**
		 * The drops that have not begun. It starts at 1, so that it cannot reach 0 while
		 * the shards are still being counted.
		 */
		private int pendingDrops = 1;

		private int lateDrops;

		private long maxDelayNanos;

		private Expiry(long earliestTakeoverNanos) {
			this.earliestTakeoverNanos = earliestTakeoverNanos;
		}

		private synchronized void expectDrop() {
			this.pendingDrops++;
		}

		private synchronized void dropBegins() {
			long delayNanos = AddedShards.this.clock.getAsLong() - this.earliestTakeoverNanos;
			if (delayNanos >= 0) {
				AddedShards.this.lateDrops.incrementAndGet();
				this.lateDrops++;
				this.maxDelayNanos = Math.max(this.maxDelayNanos, delayNanos);
			}
			countDown();
		}

		private synchronized void countDown() {
			this.pendingDrops--;
			if (this.pendingDrops == 0 && this.lateDrops > 0) {
				logger.warn(
						"The session ended, and {} shards were dropped up to {} ms after another instance may have "
								+ "added them. Raise 'sm.coordination.session-ttl', or run more instances",
						this.lateDrops, this.maxDelayNanos / 1_000_000 + 1);
			}
		}

	}

}
