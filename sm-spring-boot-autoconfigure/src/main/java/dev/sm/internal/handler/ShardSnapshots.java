package dev.sm.internal.handler;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.function.BooleanSupplier;

import dev.sm.handler.OnShardSnapshot;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import dev.sm.internal.state.keyed.KeyedEntries;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.scheduling.TaskScheduler;

/**
 * Snapshots of one shard's state, from its add to its drop: for the state store, for the
 * next owner, and to learn early whether the state can be written. They never overlap.
 * Thread-safe.
 */
final class ShardSnapshots {

	private static final Logger logger = LoggerFactory.getLogger(OnShardSnapshot.class);

	/** The interval of checks, and the time for which a snapshot is offered. */
	private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

	/** The time for which a check also covers repeated requests. */
	private static final Duration CHECK_VALIDITY = Duration.ofSeconds(5);

	private final Shard shard;

	private final Writer writer;

	private final KeyedEntries entries;

	/** Whether there is nothing to save, because no keyed state is declared yet. */
	private final BooleanSupplier idle;

	private final ShardStates states;

	private @Nullable ScheduledFuture<?> runs;

	/** The snapshot of the entries that was offered to a next owner. */
	private @Nullable StateBuffer offered;

	private Instant offeredUntil = Instant.MIN;

	private Instant checkedUntil = Instant.MIN;

	private volatile boolean stopped;

	/** Completes when the snapshot in progress has ended. */
	private volatile CompletableFuture<Boolean> ended = CompletableFuture.completedFuture(true);

	ShardSnapshots(Shard shard, Writer writer, KeyedEntries entries, BooleanSupplier idle, ShardStates states) {
		this.idle = idle;
		this.entries = entries;
		this.shard = shard;
		this.writer = writer;
		this.states = states;
	}

	synchronized void start(TaskScheduler scheduler) {
		Duration interval = this.states.repository().snapshotInterval();
		this.runs = interval.isZero()
				? scheduler.scheduleWithFixedDelay(() -> run(false),
						scheduler.getClock().instant().plus(CHECK_INTERVAL), CHECK_INTERVAL)
				: scheduler.scheduleWithFixedDelay(() -> run(true), interval);
	}

	private void run(boolean save) {
		try {
			StateBuffer state = this.<@Nullable StateBuffer>alone(() -> take(save));
			if (state != null) {
				// without the lock, so that a handoff does not wait for the state store
				save(state);
			}
		}
		catch (Exception ex) {
			logger.debug("A snapshot of shard '{}' failed", this.shard.id(), ex);
		}
	}

	/** Either the work sees that it is stopped, or {@link #quiesce} sees the work. */
	private synchronized <T extends @Nullable Object> T alone(Callable<T> work) throws Exception {
		this.ended = new CompletableFuture<>();
		try {
			return work.call();
		}
		finally {
			this.ended.complete(true);
		}
	}

	/** Returns a snapshot if there is one to save. */
	private @Nullable StateBuffer take(boolean save) throws Exception {
		// an add that does not count may have loaded only a part
		if (!isActive() || !Tenure.isAccepted(this.shard)) {
			return null;
		}
		if (!isOffered()) {
			withdraw();
		}
		if (save && !this.idle.getAsBoolean()) {
			return writeToBuffer();
		}
		if (!isOffered()) {
			check();
		}
		return null;
	}

	private void save(StateBuffer state) {
		try {
			this.states.repository().put(this.shard, StateParts.of(state).isEmpty() ? null : state);
		}
		catch (IOException | RuntimeException ex) {
			logger.atLevel(this.shard.held() ? Level.WARN : Level.DEBUG)
				.setCause(ex)
				.log("Could not save a snapshot of shard '{}' of service '{}'. Retrying later", this.shard.id(),
						this.shard.service());
		}
		finally {
			state.delete();
		}
	}

	/**
	 * Checks for a next owner that the state can be written.
	 * @param download whether the next owner wants a snapshot of the entries
	 * @return the reference to the snapshot, or no bytes
	 */
	byte[] offer(boolean download) throws Exception {
		return alone(() -> checkAndOffer(download));
	}

	private byte[] checkAndOffer(boolean download) throws Exception {
		if (!isActive()) {
			return new byte[0];
		}
		if (Instant.now().isAfter(this.checkedUntil)) {
			check();
			this.checkedUntil = Instant.now().plus(CHECK_VALIDITY);
		}
		if (!download || this.entries.isEmpty()) {
			return new byte[0];
		}
		if (this.offered == null || !isOffered()) {
			withdraw();
			StateBuffer snapshot = new StateBuffer();
			this.entries.writeSnapshot(snapshot);
			this.offered = snapshot;
			this.offeredUntil = Instant.now().plus(CHECK_INTERVAL);
		}
		return this.states.offer(this.shard, this.offered);
	}

	private boolean isActive() {
		return !this.stopped && this.shard.held();
	}

	private boolean isOffered() {
		return this.offered != null && !this.offered.isDeleted() && Instant.now().isBefore(this.offeredUntil);
	}

	private void check() throws Exception {
		Counter counter = new Counter();
		write(counter);
		this.states.report().measured(this.shard, counter.bytes + this.entries.bytes());
	}

	private StateBuffer writeToBuffer() throws Exception {
		StateBuffer state = new StateBuffer();
		try {
			StateParts parts = StateParts.afterSnapshot(state).afterHandler(write(state));
			this.entries.write(state);
			parts.finish();
		}
		catch (Exception ex) {
			state.delete();
			throw ex;
		}
		this.states.report().measured(this.shard, state.length());
		return state;
	}

	private boolean write(OutputStream target) throws Exception {
		try {
			return this.writer.write(target);
		}
		catch (Exception ex) {
			Throwable cause = (ex instanceof ExecutionException && ex.getCause() != null) ? ex.getCause() : ex;
			this.states.report()
				.blocked(this.shard, "@OnShardSnapshot fails with " + cause.getClass().getSimpleName()
						+ ". A restart would lose the state", cause);
			throw ex;
		}
	}

	private void withdraw() {
		if (this.offered != null) {
			this.states.withdraw(this.offered);
			this.offered = null;
			this.entries.forgetSnapshot();
		}
	}

	/** Takes no further snapshot, and tells when the one in progress has ended. */
	CompletionStage<?> quiesce(long epoch) {
		// a job may end so late that the shard was added again
		if (epoch == this.shard.epoch()) {
			this.stopped = true;
		}
		return this.ended;
	}

	/**
	 * Waits for a snapshot in progress, and takes no further one.
	 * @return the latest snapshot of the entries if a next owner may have it, or
	 * {@code null}
	 */
	synchronized @Nullable StateBuffer stop() {
		this.stopped = true;
		if (this.runs != null) {
			this.runs.cancel(false);
		}
		if (this.offered != null && this.offered.isDeleted()) {
			withdraw();
		}
		StateBuffer latest = this.offered;
		this.offered = null;
		return latest;
	}

	/** Callback that takes one snapshot of the handler's own state. */
	interface Writer {

		/** Returns whether the handler has left a state. */
		boolean write(OutputStream target) throws Exception;

	}

	/** Stream that only counts its bytes. */
	private static final class Counter extends OutputStream {

		private long bytes;

		@Override
		public void write(int b) {
			this.bytes++;
		}

		@Override
		public void write(byte[] source, int offset, int count) {
			this.bytes += count;
		}

	}

}
