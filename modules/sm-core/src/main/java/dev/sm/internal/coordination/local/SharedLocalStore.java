package dev.sm.internal.coordination.local;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.HistoryWatch;
import org.jspecify.annotations.Nullable;

/**
 * One {@link LocalState} with its lock, clock and threads, shared by name. It exists
 * while a view of it is open or a session has not expired yet. Thread-safe; no callback
 * ever runs under the lock.
 */
final class SharedLocalStore implements HistoryWatch.Source {

	/**
	 * The revisions of all stores, so that a store that is created again does not reuse
	 * any.
	 */
	private static final AtomicLong REVISIONS = new AtomicLong();

	private static final int HISTORY_CAPACITY = 8 * 1024 * 1024;

	private static final Map<String, SharedLocalStore> STORES = new HashMap<>();

	private final String name;

	private final ReentrantLock lock = new ReentrantLock();

	private final LocalState state = new LocalState(REVISIONS::incrementAndGet, HISTORY_CAPACITY);

	/** The watches, each with the view that started it. */
	private final Map<HistoryWatch, Object> watches = new ConcurrentHashMap<>();

	private final ScheduledExecutorService timer;

	private final ExecutorService deliveries;

	private int views;

	private @Nullable ScheduledFuture<?> wakeUp;

	private long wakeUpAtNanos;

	private SharedLocalStore(String name) {
		this.name = name;
		this.timer = Threads.scheduler("sm-local-timer-" + name);
		this.deliveries = Threads.cachedPool("sm-local-watch-" + name);
	}

	static SharedLocalStore acquire(String name) {
		synchronized (STORES) {
			SharedLocalStore shared = STORES.computeIfAbsent(name, SharedLocalStore::new);
			shared.views++;
			return shared;
		}
	}

	/** Ends a view's use of this store and its watches. */
	@SuppressWarnings("ReferenceEquality")
	void release(Object view) {
		this.watches.forEach((watch, of) -> {
			if (of == view) {
				watch.close();
			}
		});
		synchronized (STORES) {
			this.views--;
			dropIfUnused();
		}
	}

	private void dropIfUnused() {
		if (this.views > 0 || Boolean.TRUE.equals(locked((state, nowNanos) -> state.hasSessions()))) {
			return;
		}
		STORES.remove(this.name, this);
		this.timer.shutdownNow();
		this.deliveries.shutdown();
	}

	/**
	 * Runs an action on the state at the current time, and wakes the watches if that
	 * changed it.
	 * @param action a quick action that calls no listener
	 */
	<T> @Nullable T locked(Action<T> action) {
		this.lock.lock();
		long revisionBefore = this.state.revision();
		try {
			return action.apply(this.state, System.nanoTime());
		}
		finally {
			scheduleWakeUp();
			if (this.state.revision() != revisionBefore) {
				this.watches.keySet().forEach(HistoryWatch::signal);
			}
			this.lock.unlock();
		}
	}

	void watch(Object view, HistoryWatch watch) {
		this.watches.put(watch, view);
		watch.signal();
	}

	@Override
	public void forget(HistoryWatch watch) {
		this.watches.remove(watch);
	}

	@Override
	public @Nullable List<Change> changesAfter(long revision) {
		return locked((state, nowNanos) -> state.changesAfter(revision));
	}

	Executor deliveries() {
		return this.deliveries;
	}

	private void scheduleWakeUp() {
		OptionalLong nextExpiryAtNanos = this.state.nextExpiryAtNanos();
		if (nextExpiryAtNanos.isEmpty()
				|| (this.wakeUp != null && this.wakeUpAtNanos - nextExpiryAtNanos.getAsLong() <= 0)) {
			return;
		}
		if (this.wakeUp != null) {
			this.wakeUp.cancel(false);
		}
		this.wakeUpAtNanos = nextExpiryAtNanos.getAsLong();
		this.wakeUp = this.timer.schedule(this::expire, this.wakeUpAtNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
	}

	private void expire() {
		locked((state, nowNanos) -> {
			this.wakeUp = null;
			state.expire(nowNanos);
			return state.revision();
		});
		synchronized (STORES) {
			dropIfUnused();
		}
	}

	@Override
	public String toString() {
		return "the local store";
	}

	/** Action on the state. */
	interface Action<T> {

		@Nullable T apply(LocalState state, long nowNanos);

	}

}
