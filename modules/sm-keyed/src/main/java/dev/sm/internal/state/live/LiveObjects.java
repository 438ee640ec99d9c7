package dev.sm.internal.state.live;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.fence.DatabaseLease;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.keyed.RunningClose;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.OpenResults;
import dev.sm.internal.state.key.KeyAccessCheck;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedObjects;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/**
 * The live objects of one application instance. An object's factory, its actions and its
 * {@code close} all run under the lock of its name and key. That lock does not depend on
 * the ownership, so a shard that returns makes no object while the former one closes.
 * <p>
 * An object that has to go is first <em>retired</em>, which never blocks: it gets no
 * further action, and its key's streams and futures are cut off. It is then closed on one
 * of sm's threads, outside any caller's transaction. Thread-safe.
 */
public final class LiveObjects {

	private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

	/** How long a slow close may delay the next sweep. */
	private static final Duration SWEEP_TIMEOUT = Duration.ofSeconds(2);

	/**
	 * How long a transaction waits for an object. The running action may be waiting for a
	 * row of that transaction, and neither sm nor the database can see that deadlock.
	 */
	private static final Duration LOCK_TIMEOUT_IN_TRANSACTION = Duration.ofSeconds(5);

	private static final Duration FOR_EVER = Duration.ofNanos(Long.MAX_VALUE);

	/** How long a close waits for the streams of its key to be cancelled. */
	private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(1);

	private static final Duration LEASE_POLL_INTERVAL = Duration.ofMillis(20);

	/** How long a caller waits for the lease if it must not wait as long as the pool. */
	private static final Duration SHORT_LEASE_TIMEOUT = Duration.ofSeconds(3);

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(LiveObjects.class),
			Duration.ofMinutes(1));

	/** By the pair of service and name. */
	private final Map<List<String>, Declared<?>> declarations = new ConcurrentHashMap<>();

	private final Map<ManagedShard, Ownership> ownerships = new ConcurrentHashMap<>();

	private final KeyLocks locks = new KeyLocks();

	private final CloseTasks closes = new CloseTasks();

	private final AtomicLong count = new AtomicLong();

	private final BackgroundScheduler scheduler;

	private final Supplier<DatabaseLease> lease;

	/**
	 * @param lease gives the lease of the states, which objects may have copied
	 */
	public LiveObjects(BackgroundScheduler scheduler, Supplier<DatabaseLease> lease) {
		this.scheduler = scheduler;
		this.lease = lease;
	}

	@SuppressWarnings("unchecked") // equal factories make objects of the same type
	public synchronized <T> KeyedObjects<T> declare(String service, String name, KeyAccessCheck accessCheck,
			Function<String, T> factory, Duration idleTimeout) {
		if (this.declarations.isEmpty()) {
			this.scheduler.repeat(SWEEP_INTERVAL, this::sweep);
		}
		Declared<?> declared = this.declarations.computeIfAbsent(List.of(service, name),
				(absent) -> new Declared<>(name, accessCheck, factory, idleTimeout));
		Assert.isTrue(declared.factory.equals(factory) && declared.idleTimeout.equals(idleTimeout),
				() -> "The live objects '" + name + "' are declared twice. Declare them once, in a @Bean method");
		return (KeyedObjects<T>) declared;
	}

	/** Returns how many objects have been made, and have not finished closing. */
	public long count() {
		return this.count.get();
	}

	/** Lets a shard have objects again, if it was dropped after an add that failed. */
	public void add(Shard shard) {
		this.ownerships.computeIfPresent(ManagedShard.of(shard), (same, known) -> known.dropped ? null : known);
	}

	/**
	 * Closes the objects of a shard that leaves, and lets it make no more.
	 * @param timeout how long to wait for the closes
	 */
	public void drop(Shard shard, Duration timeout) {
		if (!this.declarations.isEmpty()) {
			Ownership ownership = ownershipOf(shard);
			// Guarantee S7: reject further actions and close the objects. Otherwise they
			// would stay in use while the next owner creates its own.
			ownership.dropped = true;
			List<Slot> slots = List.copyOf(ownership.slots.values());
			slots.forEach(Slot::retire);
			this.closes.runForDrop(slots.stream().map((slot) -> slot.closeTask).toList(), timeout);
		}
	}

	public void reportUnclosed() {
		this.closes.reportWaitingDrops();
	}

	/**
	 * Retires all objects of some services, because the state that they may have copied
	 * is out of date.
	 */
	public void discardAll(Predicate<String> services) {
		for (Ownership ownership : this.ownerships.values()) {
			if (services.test(ownership.shard.service())) {
				ownership.slots.values().forEach(Slot::discard);
			}
		}
	}

	/**
	 * Runs a repair of a key's state, and retires the key's objects unless it throws. No
	 * factory, action or close of the key runs meanwhile. Otherwise an object could write
	 * its old copy over the repair, just before it is retired.
	 */
	public void discardAfter(Shard shard, String key, Runnable repair) {
		List<KeyLocks.Lock> held = new ArrayList<>();
		try {
			for (String name : this.declarations.values().stream().map((one) -> one.name).distinct().toList()) {
				held.add(this.locks.lock(new StateKey(shard.service(), name, key), KeyLocks.TIMEOUT));
			}
			repair.run();
			discard(shard, key);
		}
		finally {
			held.forEach(KeyLocks.Lock::close);
		}
	}

	/** Like {@link #discardAfter}, but then {@link #erase erases} the objects. */
	public void eraseAfter(Shard shard, String key, Runnable deletion) {
		discardAfter(shard, key, () -> {
			deletion.run();
			erase(shard, key);
		});
	}

	/**
	 * Retires a key's objects, and does not even let them send a message as they close.
	 */
	public void erase(Shard shard, String key) {
		slotsOf(shard, key).forEach((slot) -> slot.erased = true);
		discard(shard, key);
	}

	/** Retires a key's objects of all names as out of date. */
	public void discard(Shard shard, String key) {
		discard(shard, key, (slot) -> true);
	}

	/**
	 * Retires those of a key's objects that are out of date. That cuts off all streams of
	 * the key. So if it has any, its other objects are closed too, or they would keep
	 * subscribers that are gone.
	 */
	private void discard(Shard shard, String key, Predicate<Slot> outOfDate) {
		List<Slot> slots = slotsOf(shard, key);
		List<Slot> discarded = slots.stream().filter(outOfDate).toList();
		boolean cutsOffStreams = !discarded.isEmpty() && ManagedShard.of(shard).openResults().hasAny(key);
		discarded.forEach(Slot::discard);
		if (cutsOffStreams) {
			slots.forEach(Slot::retire);
		}
	}

	/**
	 * Returns what this thread must run if its transaction rolls back a write of a key.
	 * That discards the objects which may have copied the written value: those that the
	 * transaction has invoked by then, and those in whose action it runs.
	 * @param before the row that the write replaces
	 */
	public Runnable rollbackAction(Shard shard, StateKey key, StateRow before) {
		TransactionUse use = transactionUse();
		StateRow committed = use.committedRows.computeIfAbsent(key, (first) -> before);
		return () -> {
			discard(shard, key.key(), (slot) -> use.invoked.contains(slot) || Thread.currentThread().equals(slot.user));
			// The other objects go back to the committed row. The next change would
			// otherwise take the rollback for a correction by SQL, or miss a real one.
			slotsOf(shard, key.key()).forEach((slot) -> slot.knownRows.put(key.state(), committed));
		};
	}

	private TransactionUse transactionUse() {
		TransactionUse use = (TransactionUse) TransactionSynchronizationManager.getResource(this);
		if (use == null) {
			use = new TransactionUse();
			if (TransactionSynchronizationManager.isSynchronizationActive()) {
				TransactionSynchronizationManager.bindSynchronizedResource(this, use);
			}
		}
		return use;
	}

	/** Notes a row that the key's objects may copy, unless they know one already. */
	public void recordRead(Shard shard, StateKey key, StateRow row) {
		slotsOf(shard, key.key()).forEach((slot) -> slot.knownRows.putIfAbsent(key.state(), row));
	}

	/**
	 * Runs a change of a state, unless an object would store an old copy with it. The
	 * database notices a correction by SQL only if the change starts from a cached row.
	 * So the objects remember the row too.
	 */
	public StateRow runChange(Shard shard, StateKey key, StateRow current, Expiry expiry,
			UnaryOperator<StateRow> change) {
		List<Slot> slots = slotsOf(shard, key.key());
		// A cleanup runs without a lease, and so may be the first to meet another
		// database.
		boolean unchecked = OpenResults.hasCurrentEnded() && !this.lease.get().isValid();
		for (Slot slot : slots) {
			StateRow known = slot.knownRows.getOrDefault(key.state(), StateRow.ABSENT);
			boolean replaced = current.isCorrectionOf(known) || (unchecked && current.isOlderThan(known));
			if (replaced && !expiry.hasExpired(known)) {
				slots.forEach(Slot::discard);
			}
		}
		refuseDiscardedWriter(slots);
		StateRow next = change.apply(current);
		slots.forEach((slot) -> slot.knownRows.put(key.state(), next));
		return next;
	}

	/** Throws if this thread is still in an action of a discarded object. */
	private static void refuseDiscardedWriter(List<Slot> slots) {
		for (Slot slot : slots) {
			if (slot.outOfDate && Thread.currentThread().equals(slot.user)) {
				throw new OptimisticLockingFailureException("A live object of '" + slot.id.state()
						+ "' is out of date, so its update changed nothing. Try again with a new invoke");
			}
		}
	}

	private List<Slot> slotsOf(Shard shard, String key) {
		List<Slot> slots = new ArrayList<>();
		for (Declared<?> declared : this.declarations.values()) {
			Slot slot = ownershipOf(shard).slots.get(new StateKey(shard.service(), declared.name, key));
			if (slot != null) {
				slots.add(slot);
			}
		}
		return slots;
	}

	private Ownership ownershipOf(Shard shard) {
		return this.ownerships.computeIfAbsent(ManagedShard.of(shard), Ownership::new);
	}

	/** Closes the objects that are idle or retired, or whose shard was lost. */
	private void sweep() {
		long nowNanos = this.scheduler.nanoTime();
		List<CloseTasks.Task> due = new ArrayList<>();
		for (Ownership ownership : List.copyOf(this.ownerships.values())) {
			if (!ownership.shard.isValid()) {
				this.ownerships.remove(ownership.shard);
				ownership.slots.values().forEach(Slot::retire);
			}
			for (Slot slot : ownership.slots.values()) {
				if (slot.retireIfIdle(nowNanos) && !slot.closeTask.isQueued()) {
					due.add(slot.closeTask);
				}
			}
		}
		this.closes.run(due, SWEEP_TIMEOUT);
	}

	/** The objects of one name, as the application gets them. */
	private final class Declared<T> implements KeyedObjects<T> {

		private final String name;

		private final KeyAccessCheck accessCheck;

		private final Function<String, T> factory;

		private final Duration idleTimeout;

		Declared(String name, KeyAccessCheck accessCheck, Function<String, T> factory, Duration idleTimeout) {
			this.name = name;
			this.accessCheck = accessCheck;
			this.factory = factory;
			this.idleTimeout = idleTimeout;
		}

		@Override
		@SuppressWarnings("unchecked") // the factory has made the object
		public <R extends @Nullable Object> R invoke(String key, Function<? super T, R> action) {
			Shard shard = this.accessCheck.requireShard(this.name, key);
			Ownership ownership = ownershipOf(shard);
			ownership.requireUsable(shard);
			ErasedKey.rejectWrite();
			StateKey id = new StateKey(shard.service(), this.name, key);
			Slot outer = ownership.slots.get(id);
			// An action that completes a stream runs its callbacks, which may come here.
			if (outer != null && Thread.currentThread().equals(outer.user)) {
				Assert.state(outer.object != null,
						() -> this + " was invoked by its own factory or close(). Use it directly there");
				return action.apply((T) outer.object);
			}
			// Actions lock keys of states, so the opposite order could deadlock.
			Assert.state(RunningChange.current() == null,
					() -> this + " was used inside a change of a state. Update the state inside the action instead");
			// The cleanup of a stream or future answers nobody, and nobody would repeat
			// it.
			if (!OpenResults.hasCurrentEnded()) {
				awaitLease(shard, outer);
			}
			while (true) {
				Slot slot;
				// Guarantee S7: the lock keeps actions from overlapping each other or the
				// close, and tryEnter() keeps them from using a retired object.
				try (KeyLocks.Lock _ = lock(id)) {
					slot = ownership.slots.computeIfAbsent(id, (absent) -> new Slot(ownership, id, this.idleTimeout));
					if (slot.tryEnter()) {
						return runAndLeave(slot, shard, action);
					}
				}
				// The retired object must be closed before the next one is made.
				boolean closed = LiveObjects.this.closes.runOnNewThread(slot.closeTask, lockTimeout());
				Assert.state(closed, () -> this + " is still closing. Keep its close() short");
			}
		}

		@SuppressWarnings("unchecked") // the factory has made the object
		private <R extends @Nullable Object> R runAndLeave(Slot slot, Shard shard, Function<? super T, R> action) {
			try {
				// Check again now that the slot is in the map, where a drop finds it.
				slot.ownership.requireUsable(shard);
				if (slot.object == null) {
					slot.object = make(shard, slot);
					slot.ownership.requireUsable(shard);
				}
				if (TransactionSynchronizationManager.isActualTransactionActive()) {
					transactionUse().invoked.add(slot);
				}
				return action.apply((T) slot.object);
			}
			finally {
				slot.leave();
			}
		}

		private T make(Shard shard, Slot slot) {
			String key = slot.id.key();
			T object = this.factory.apply(key);
			Assert.state(object != null, () -> this + " is null. Let its factory return an object, or throw");
			LiveObjects.this.count.incrementAndGet();
			// The factory may have read state that this transaction never commits.
			if (TransactionSynchronizationManager.isSynchronizationActive()) {
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCompletion(int status) {
						if (status != STATUS_COMMITTED) {
							discard(shard, key, slot::equals);
						}
					}
				});
			}
			return object;
		}

		private KeyLocks.Lock lock(StateKey id) {
			try {
				return LiveObjects.this.locks.lock(id, lockTimeout());
			}
			catch (IllegalStateException ex) {
				throw new IllegalStateException(this + " did not become free. Keep its factory, actions and close() "
						+ "short, and use objects and states always in the same order", ex);
			}
		}

		private Duration lockTimeout() {
			return TransactionSynchronizationManager.isActualTransactionActive() ? LOCK_TIMEOUT_IN_TRANSACTION
					: KeyLocks.TIMEOUT;
		}

		/**
		 * Waits for a check of the database that is late, as behind a busy pool.
		 * @param wanted the key's object, if it has one. It is not idle while callers
		 * wait for it
		 */
		private void awaitLease(Shard shard, @Nullable Slot wanted) {
			DatabaseLease lease = LiveObjects.this.lease.get();
			long startNanos = System.nanoTime();
			// Guarantee S6: without a valid lease, the object may hold a value from a
			// database that has since failed over.
			while (!lease.isValid()) {
				shard.requireHeld();
				if (wanted != null) {
					wanted.markUsed();
				}
				boolean timedOut = System.nanoTime() - startNanos >= lease.maxWait(SHORT_LEASE_TIMEOUT).toNanos();
				if (timedOut || Thread.currentThread().isInterrupted()) {
					throw new TransientDataAccessResourceException(
							this + " was not invoked, because sm cannot rule out a failover while "
									+ lease.whyNotRenewed() + ". Try again later");
				}
				LockSupport.parkNanos(LEASE_POLL_INTERVAL.toNanos());
			}
		}

		@Override
		public String toString() {
			return "A live object of '" + this.name + "'";
		}

	}

	/** The objects of one ownership of a shard. */
	private static final class Ownership {

		/** Not a hash map, whose table would stay large after a burst of keys. */
		private final Map<StateKey, Slot> slots = new ConcurrentSkipListMap<>();

		private final ManagedShard shard;

		private volatile boolean dropped;

		Ownership(ManagedShard shard) {
			this.shard = shard;
		}

		void requireUsable(Shard view) {
			view.requireHeld();
			if (this.dropped || OpenResults.isCurrentCutOff()) {
				throw new ShardNotHeldException(view.service(), view.id(), view.epoch());
			}
		}

	}

	/**
	 * The objects that one transaction has invoked, and the rows that it has replaced.
	 */
	private static final class TransactionUse {

		private final Set<Slot> invoked = new HashSet<>();

		private final Map<StateKey, StateRow> committedRows = new HashMap<>();

	}

	/** The place of one object, from before its factory runs until it is closed. */
	private final class Slot {

		private final Ownership ownership;

		private final StateKey id;

		/** The key's last row in each state that was used while the object lived. */
		private final Map<String, StateRow> knownRows = new ConcurrentHashMap<>(2);

		private final Duration idleTimeout;

		private final CloseTasks.Task closeTask;

		/**
		 * Null in the factory, and from the start of the close. Guarded by the key's
		 * lock.
		 */
		private @Nullable Object object;

		/** The thread that runs the factory, an action or the close. */
		private volatile @Nullable Thread user;

		/** Null until it is retired. Completes when the key's streams are cancelled. */
		private volatile @Nullable CompletableFuture<?> retirement;

		private volatile boolean outOfDate;

		private volatile boolean erased;

		private long usedAtNanos = LiveObjects.this.scheduler.nanoTime();

		/** Whether the key had an open stream or future at the last look. */
		private boolean hadOpenResults;

		Slot(Ownership ownership, StateKey id, Duration idleTimeout) {
			this.ownership = ownership;
			this.id = id;
			this.closeTask = new CloseTasks.Task(id.state(), this::lockAndClose);
			this.idleTimeout = idleTimeout;
		}

		synchronized boolean tryEnter() {
			if (this.retirement == null) {
				this.user = Thread.currentThread();
			}
			return this.retirement == null;
		}

		synchronized void markUsed() {
			this.usedAtNanos = LiveObjects.this.scheduler.nanoTime();
		}

		synchronized void leave() {
			this.user = null;
			markUsed();
			this.hadOpenResults = this.ownership.shard.openResults().hasAny(this.id.key());
			if (this.object == null) {
				this.ownership.slots.remove(this.id, this);
			}
		}

		/** Returns whether the object is retired now, for whatever reason. */
		synchronized boolean retireIfIdle(long nowNanos) {
			boolean hasOpenResults = this.ownership.shard.openResults().hasAny(this.id.key());
			// A stream that was open at the last look may have ended only just now.
			if (this.user != null || hasOpenResults || this.hadOpenResults) {
				this.usedAtNanos = nowNanos;
			}
			this.hadOpenResults = hasOpenResults;
			boolean idle = Duration.ofNanos(nowNanos - this.usedAtNanos).compareTo(this.idleTimeout) >= 0;
			// Without a lease, close() might fail to save, or save a stale copy.
			if (this.retirement == null && idle && LiveObjects.this.lease.get().isValid()) {
				// Cut nothing off: a stream that opens right now gets the next object.
				this.retirement = CompletableFuture.completedFuture(true);
			}
			return this.retirement != null;
		}

		synchronized void retire() {
			if (this.retirement == null) {
				this.retirement = this.ownership.shard.openResults().cutOff(this.id.key());
			}
		}

		void discard() {
			this.outOfDate = true;
			retire();
		}

		private void lockAndClose() {
			// Streams go first. A close() that completed them would run their callbacks,
			// and fail at the first one that invokes the object.
			Futures.await(Objects.requireNonNull(this.retirement), CANCEL_TIMEOUT);
			try (KeyLocks.Lock _ = LiveObjects.this.locks.lock(this.id, FOR_EVER)) {
				Object closing = this.object;
				this.object = null;
				this.user = Thread.currentThread();
				if (closing instanceof AutoCloseable closeable) {
					ErasedKey.guard(() -> this.erased, () -> close(closeable));
				}
				if (closing != null) {
					LiveObjects.this.count.decrementAndGet();
				}
				leave();
			}
		}

		private void close(AutoCloseable closeable) {
			try {
				if (this.outOfDate) {
					// Without a shard, it cannot write its stale copy over the state.
					RunningClose.run(this.id.state(), closeable);
					return;
				}
				CurrentShard.runCall(this.ownership.shard, this.id.key(), () -> {
					RunningClose.run(this.id.state(), closeable);
					return null;
				});
			}
			catch (Throwable ex) {
				LiveObjects.this.logger.failed("Closing a live object of '" + this.id.state() + "'"
						+ (this.outOfDate ? ", which is out of date and may use no state," : ""), ex);
			}
		}

	}

}
