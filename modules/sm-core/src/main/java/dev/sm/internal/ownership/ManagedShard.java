package dev.sm.internal.ownership;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * One ownership of a shard: the period during which this instance owns the shard with one
 * epoch. Code inside sm has three ways to handle the end of an ownership:
 * <ul>
 * <li>{@link #isValid()} checks the clock. Call it before an action that only the owner
 * may perform, because a paused JVM is not notified of the loss in time.
 * <li>{@link #lost()} completes when the ownership has ended, so callers need not poll.
 * <li>A permit from {@link #calls()} or {@link #backgroundWork()} makes a planned handoff
 * wait for the work in progress.
 * </ul>
 * {@link #held()} is reserved for the application, and code inside sm must not call it.
 * That method records when it returns {@code false}, so that a job that has stopped early
 * for this reason is run again. This class is thread-safe.
 */
public abstract class ManagedShard implements Shard {

	/**
	 * Caches the mapping from keys to shards for each shard count, because the shard
	 * count can change while an instance is running.
	 */
	private static final Map<Integer, Continuum> MAPPINGS = new ConcurrentHashMap<>();

	private final String service;

	private final String id;

	private final long epoch;

	private final Permits calls = new Permits(this);

	private final BackgroundWork backgroundWork;

	private final OpenResults openResults = new OpenResults();

	private final CompletableFuture<Boolean> lost = new CompletableFuture<>();

	private final BusyTime busyTime;

	private final CompletableFuture<Boolean> fencedOff = new CompletableFuture<>();

	private final CompletableFuture<Boolean> restartRequested = new CompletableFuture<>();

	private volatile boolean obsolete;

	private volatile boolean lossSeen;

	protected ManagedShard(String service, String id, long epoch) {
		this(service, id, epoch, () -> 0);
	}

	protected ManagedShard(String service, String id, long epoch, LongSupplier clock) {
		this.busyTime = new BusyTime(clock);
		this.backgroundWork = new BackgroundWork(clock);
		this.service = service;
		this.id = id;
		this.epoch = epoch;
	}

	/**
	 * Returns the {@code ManagedShard} that backs a {@link Shard}. An implementation
	 * supplied by the application, such as a test stub, is wrapped in an adapter that
	 * never signals a loss.
	 */
	public static ManagedShard of(Shard shard) {
		if (shard instanceof TrackedShard view) {
			return view.shard();
		}
		return (shard instanceof ManagedShard managed) ? managed : new Adapter(shard);
	}

	/**
	 * Returns the id of the fixed shard that a key belongs to.
	 * <p>
	 * Guarantee U2: this mapping must never change, or two releases would send the same
	 * key to different shards.
	 * @param count the number of fixed shards, 1 or more
	 */
	public static String idFor(String key, int count) {
		return MAPPINGS.computeIfAbsent(count, ManagedShard::mapping).nodeFor(key);
	}

	private static Continuum mapping(int count) {
		Map<String, Integer> shards = new LinkedHashMap<>();
		for (int shard = 0; shard < count; shard++) {
			shards.put(Integer.toString(shard), 1);
		}
		return Continuum.of(new ContinuumSpec("jump", shards, null, null));
	}

	@Override
	public final String service() {
		return this.service;
	}

	@Override
	public final String id() {
		return this.id;
	}

	@Override
	public final long epoch() {
		return this.epoch;
	}

	@Override
	public final boolean held() {
		return checkHeldAndRecordLoss(this);
	}

	/**
	 * Implements {@code held()} for this object and for its {@link TrackedShard} views.
	 * If {@code asked} is the {@link CurrentShard} of the calling thread, a result of
	 * {@code false} affects only the work of that thread. Otherwise the caller is
	 * unknown, and could be a thread that a job has started. In that case, all work on
	 * the shard is treated as having seen the loss.
	 */
	@SuppressWarnings("ReferenceEquality")
	final boolean checkHeldAndRecordLoss(Shard asked) {
		boolean valid = isValid();
		if (!valid && CurrentShard.get() != asked) {
			this.lossSeen = true;
		}
		return valid;
	}

	/**
	 * If the shard is lost, records that the application has seen the loss. Call this
	 * method whenever sm reveals a loss other than through {@link #held()}. Otherwise a
	 * job that stops early because of the loss would count as completed.
	 */
	public static void rememberIfLost(Shard shard) {
		shard.held();
	}

	/** Whether any work on this shard may have seen that the ownership has ended. */
	boolean hasSeenLoss() {
		return this.lossSeen;
	}

	/**
	 * Whether this instance currently owns the shard. Once this method has returned
	 * {@code false}, it never returns {@code true} again.
	 */
	public abstract boolean isValid();

	/**
	 * Returns a stage that completes soon after {@link #isValid()} has become false: when
	 * the handler has dropped the shard, or the session has ended. Dependent actions must
	 * not block.
	 */
	public final CompletionStage<?> lost() {
		return this.lost;
	}

	/**
	 * Completes {@link #lost()}. Must be called only after the shard has become invalid.
	 */
	public final void signalLoss() {
		this.lost.complete(true);
	}

	/**
	 * Returns a stage that completes when the handler has added the shard. The stage
	 * never completes if the add callback fails. Dependent actions must not block.
	 */
	public CompletionStage<?> added() {
		return CompletableFuture.completedFuture(true);
	}

	/** Whether {@link #added()} has completed. */
	public final boolean isAdded() {
		return added().toCompletableFuture().isDone();
	}

	/**
	 * Returns the permits for keyed calls. New calls are admitted until this instance
	 * begins to drop the shard.
	 */
	public final Permits calls() {
		return this.calls;
	}

	public final BackgroundWork backgroundWork() {
		return this.backgroundWork;
	}

	public final BusyTime busyTime() {
		return this.busyTime;
	}

	public final OpenResults openResults() {
		return this.openResults;
	}

	/**
	 * Returns the number of fixed shards that the service had when this shard was
	 * assigned, or 0 if this is not a fixed shard. With a different shard count, the same
	 * shard id covers different keys.
	 */
	public int count() {
		return 0;
	}

	/** Whether this is a fixed shard, and the given key belongs to it. */
	public final boolean contains(String key) {
		return count() > 0 && idFor(key, count()).equals(this.id);
	}

	/**
	 * Returns the shards that this shard's keys belonged to before the shard count last
	 * changed.
	 */
	public RetiredShards retired() {
		return RetiredShards.NONE;
	}

	/**
	 * Returns the service name that fences use, including
	 * {@code sm.coordination.fence-suffix}.
	 */
	public String fencedService() {
		return this.service;
	}

	/**
	 * Returns the id of the session that this ownership is bound to, or an empty string
	 * if the ownership does not depend on a session.
	 */
	public String sessionId() {
		return "";
	}

	/**
	 * Records that a fence has a higher epoch than this ownership. If the shard is still
	 * valid, it is released and assigned again with a new epoch. Otherwise the fence
	 * would reject its writes permanently.
	 */
	public final void markFencedOff() {
		this.fencedOff.complete(true);
	}

	/**
	 * Registers an action that runs when {@link #markFencedOff()} is first called. The
	 * action must not block.
	 */
	public final void whenFencedOff(Runnable action) {
		this.fencedOff.thenRun(action);
	}

	@Override
	public final void restart() {
		this.restartRequested.complete(true);
	}

	/**
	 * Registers an action that runs once {@link #restart()} has been called and the add
	 * callback has succeeded. If that callback fails, no restart is needed, because sm
	 * retries the callback anyway. The action must not block.
	 */
	public final void whenRestartRequested(Runnable action) {
		this.restartRequested.thenRun(() -> added().thenRun(action));
	}

	/**
	 * Records that this ownership is ending because the shard is restarted or deleted,
	 * rather than moved.
	 */
	public final void markObsolete() {
		this.obsolete = true;
	}

	/**
	 * Whether this ownership is ending because the shard is restarted or deleted. The
	 * shard can then be dropped without waiting for a job run that has timed out, because
	 * no other instance will retry that run.
	 */
	public final boolean isObsolete() {
		return this.obsolete;
	}

	/**
	 * Stops admitting new calls, listeners and jobs. Called when the shard has been
	 * deleted or its task has changed, so that no new work starts while sm waits for the
	 * running work to finish.
	 */
	@SuppressWarnings("FutureReturnValueIgnored")
	public final void refuseNewWork() {
		this.backgroundWork.admitNothingInDrain();
		this.calls.drain();
	}

	/**
	 * A shard is equal to itself and to its {@link TrackedShard} views, so that the shard
	 * and its views are interchangeable as map keys.
	 */
	@Override
	public final boolean equals(@Nullable Object other) {
		return other == this || (other instanceof TrackedShard view && view.shard() == this);
	}

	@Override
	public final int hashCode() {
		return System.identityHashCode(this);
	}

	@Override
	public String toString() {
		return this.service + "/" + this.id + "@" + this.epoch;
	}

	private static final class Adapter extends ManagedShard {

		private final Shard shard;

		Adapter(Shard shard) {
			super(shard.service(), shard.id(), shard.epoch());
			this.shard = shard;
		}

		@Override
		public @Nullable String task() {
			return this.shard.task();
		}

		@Override
		public boolean isValid() {
			return this.shard.held();
		}

	}

}
