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
 * One ownership of a shard: the time during which this instance owns it with one epoch.
 * sm's own code has three ways to deal with its end:
 * <ul>
 * <li>{@link #isValid()} asks the clock. Ask it before an action that only the owner may
 * take, because a paused JVM gets no signal in time.
 * <li>{@link #lost()} signals the end, so that nothing needs to poll for it.
 * <li>A permit of {@link #calls()} or {@link #backgroundWork()} makes a planned drop wait
 * for work in progress.
 * </ul>
 * {@link #held()} is for the application, and sm's own code must not call it. It
 * remembers a negative answer, so that a job which has stopped early because of that
 * answer is repeated. Thread-safe.
 */
public abstract class ManagedShard implements Shard {

	/**
	 * The mappings from keys to shards, by the number of shards. That number can change
	 * while an instance runs.
	 */
	private static final Map<Integer, Continuum> MAPPINGS = new ConcurrentHashMap<>();

	private final String service;

	private final String id;

	private final long epoch;

	private final Permits calls = new Permits(this);

	private final BackgroundWork backgroundWork;

	private final OpenResults openResults = new OpenResults();

	private final BlockedCallers blockedCallers = new BlockedCallers();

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
	 * Returns the ownership behind a shard. An application's own implementation of
	 * {@link Shard}, as in its tests, gets an adapter that never signals a loss.
	 */
	public static ManagedShard of(Shard shard) {
		if (shard instanceof TrackedShard view) {
			return view.shard();
		}
		return (shard instanceof ManagedShard managed) ? managed : new Adapter(shard);
	}

	/**
	 * Returns the id of the fixed shard that has a key. This mapping must not change
	 * between versions, because another one would send every key elsewhere.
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
		return answerHeld(this);
	}

	/**
	 * Answers {@code held()} for this object or one of its {@link TrackedShard} views. If
	 * the object that was asked is the thread's {@link CurrentShard}, a negative answer
	 * concerns only that thread's work. Otherwise the caller is unknown, and could be a
	 * thread that a job has started. All work on the shard then counts as having seen the
	 * loss.
	 */
	@SuppressWarnings("ReferenceEquality")
	final boolean answerHeld(Shard asked) {
		boolean valid = isValid();
		if (!valid && CurrentShard.get() != asked) {
			this.lossSeen = true;
		}
		return valid;
	}

	/**
	 * Records that the application has seen the loss of a shard, if it is lost. Call this
	 * when sm reveals a loss in another way than through {@link #held()}. Otherwise a job
	 * that stops early because of it would count as done.
	 */
	public static void rememberIfLost(Shard shard) {
		shard.held();
	}

	/** Whether any work on this shard may have been told that the ownership has ended. */
	boolean hasSeenLoss() {
		return this.lossSeen;
	}

	/** Whether this instance owns the shard now. Once that is false, it stays false. */
	public abstract boolean isValid();

	/**
	 * Returns a stage that completes soon after {@link #isValid()} has become false: when
	 * the handler has dropped the shard, or the session has ended. Dependent actions must
	 * not block.
	 */
	public final CompletionStage<?> lost() {
		return this.lost;
	}

	/** Completes {@link #lost()}. Call it only once the shard is no longer valid. */
	public final void signalLoss() {
		this.lost.complete(true);
	}

	/**
	 * Returns a stage that completes when the handler has added the shard, and never if
	 * the add fails. Dependent actions must not block.
	 */
	public CompletionStage<?> added() {
		return CompletableFuture.completedFuture(true);
	}

	/** Whether {@link #added()} has completed. */
	public final boolean isAdded() {
		return added().toCompletableFuture().isDone();
	}

	/** Returns the permits of keyed calls, which are admitted until the drop begins. */
	public final Permits calls() {
		return this.calls;
	}

	public final BackgroundWork backgroundWork() {
		return this.backgroundWork;
	}

	public final BusyTime busyTime() {
		return this.busyTime;
	}

	public final BlockedCallers blockedCallers() {
		return this.blockedCallers;
	}

	public final OpenResults openResults() {
		return this.openResults;
	}

	/**
	 * Returns the number of fixed shards under which this one was assigned, or 0 if it is
	 * not a fixed shard. Under another number, the same id has other keys.
	 */
	public int count() {
		return 0;
	}

	/** Whether this is the fixed shard that has a key. */
	public final boolean contains(String key) {
		return count() > 0 && idFor(key, count()).equals(this.id);
	}

	/** Returns the shards that had the keys of this one before the number changed. */
	public RetiredShards retired() {
		return RetiredShards.NONE;
	}

	/**
	 * Returns the name that fences use for the service, which includes {@code
	 * sm.coordination.fence-suffix}.
	 */
	public String fencedService() {
		return this.service;
	}

	/**
	 * Returns the session that the ownership ends with, or an empty string if it has
	 * none.
	 */
	public String sessionId() {
		return "";
	}

	/**
	 * Notes that a fence has a higher epoch. If the shard is still valid, it is given up
	 * and assigned again, because the fence would otherwise refuse its writes for ever.
	 */
	public final void fencedOff() {
		this.fencedOff.complete(true);
	}

	/** Runs an action, which must not block, at the first {@link #fencedOff()}. */
	public final void whenFencedOff(Runnable action) {
		this.fencedOff.thenRun(action);
	}

	@Override
	public final void restart() {
		this.restartRequested.complete(true);
	}

	/**
	 * Runs an action, which must not block, once {@link #restart()} was called and the
	 * add has succeeded. A failed add is repeated anyway.
	 */
	public final void whenRestartRequested(Runnable action) {
		this.restartRequested.thenRun(() -> added().thenRun(action));
	}

	/** Notes that this ownership ends for a restart or a deletion, and not for a move. */
	public final void markObsolete() {
		this.obsolete = true;
	}

	/**
	 * Whether this ownership ends for a restart or a deletion. Its drop then need not
	 * wait for a run that is past its timeout, because no other instance will repeat that
	 * run.
	 */
	public final boolean isObsolete() {
		return this.obsolete;
	}

	/**
	 * Lets a shard that was deleted or edited start nothing while its drop waits for
	 * work.
	 */
	@SuppressWarnings("FutureReturnValueIgnored")
	public final void refuseNewWork() {
		this.backgroundWork.admitNothingInDrain();
		this.calls.drain();
	}

	/**
	 * A shard equals itself and its {@link TrackedShard} views, so that they are
	 * interchangeable as keys of a map.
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
