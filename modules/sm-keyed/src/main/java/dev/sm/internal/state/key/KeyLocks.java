package dev.sm.internal.state.key;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.keyed.LockWait;
import org.jspecify.annotations.Nullable;

/**
 * In-memory locks, one for each key of a state, that let one update at a time change the
 * key. Waiting threads get a lock in their order of arrival. A lock takes memory only
 * while it is held or awaited. Error messages never include the key, because keys may be
 * secrets. Thread-safe.
 */
public final class KeyLocks {

	/** How long an update waits for a key that another update has locked. */
	public static final Duration TIMEOUT = Duration.ofSeconds(30);

	/** The locks that some thread holds or waits for. */
	private final Map<StateKey, KeyLock> locks = new ConcurrentHashMap<>();

	/**
	 * The lock that each blocked thread is waiting for, to detect deadlocks. It is
	 * static, because a deadlock can involve the locks of several instances of this
	 * class. Guarded by its own monitor.
	 */
	private static final Map<Thread, KeyLock> awaitedLocks = new HashMap<>();

	/**
	 * Locks a key, and waits if another update holds its lock.
	 * @throws IllegalStateException if this thread already holds the lock, if waiting
	 * would be a deadlock, after the timeout, or if the thread is interrupted while it
	 * waits
	 */
	public Lock lock(StateKey key, Duration timeout) {
		KeyLock keyLock = this.locks.compute(key, (same, known) -> ((known != null) ? known : new KeyLock()).addUser());
		try {
			// Look at the queue first, because tryAcquire() would overtake the threads
			// that are already waiting.
			if (keyLock.permit.hasQueuedThreads() || !keyLock.permit.tryAcquire()) {
				await(key, keyLock, timeout);
			}
		}
		catch (RuntimeException ex) {
			releaseReference(key);
			throw ex;
		}
		keyLock.holder = Thread.currentThread();
		AtomicBoolean closed = new AtomicBoolean();
		return () -> {
			if (closed.compareAndSet(false, true)) {
				keyLock.holder = null;
				keyLock.permit.release();
				releaseReference(key);
			}
		};
	}

	public boolean isHeldByThisThread(StateKey key) {
		KeyLock keyLock = this.locks.get(key);
		return keyLock != null && Thread.currentThread().equals(keyLock.holder);
	}

	private void await(StateKey key, KeyLock keyLock, Duration timeout) {
		registerWaiter(key, keyLock);
		long startNanos = System.nanoTime();
		try {
			if (!keyLock.permit.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
				throw new IllegalStateException("A key of state '" + key.state() + "' was busy with other updates for "
						+ timeout.toMillis() + " ms. Keep changes and their transactions short");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException("Interrupted while waiting for a key of state '" + key.state() + "'", ex);
		}
		finally {
			LockWait.add(System.nanoTime() - startNanos);
			synchronized (awaitedLocks) {
				awaitedLocks.remove(Thread.currentThread());
			}
		}
	}

	/**
	 * Records that this thread is about to wait for a lock, or throws if that would be a
	 * deadlock. It follows the chain from the lock to its holder, to the lock which that
	 * holder waits for, and so on. A chain that leads back to this thread is a deadlock.
	 */
	private void registerWaiter(StateKey key, KeyLock wanted) {
		Thread self = Thread.currentThread();
		synchronized (awaitedLocks) {
			KeyLock keyLock = wanted;
			for (int steps = 0; keyLock != null && steps <= awaitedLocks.size(); steps++) {
				Thread holder = keyLock.holder;
				if (self.equals(holder)) {
					throw (steps == 0) ? reentrantUpdate(key)
							: new IllegalStateException("Updates of state '" + key.state()
									+ "' wait for each other's keys. Update several keys always in the same order");
				}
				keyLock = awaitedLocks.get(holder);
			}
			awaitedLocks.put(self, wanted);
		}
	}

	/** Returns the error for an update that starts another update of the same key. */
	public static IllegalStateException reentrantUpdate(StateKey key) {
		return new IllegalStateException(
				"An update of state '" + key.state() + "' updates its own key. Return the new value instead");
	}

	/** Counts one user of a key's lock less, and removes the lock if it was the last. */
	private void releaseReference(StateKey key) {
		this.locks.compute(key, (same, keyLock) -> Objects.requireNonNull(keyLock).removeUser());
	}

	/**
	 * A held lock, which closing releases. Any thread may close it, and closing it again
	 * has no effect.
	 */
	public interface Lock extends AutoCloseable {

		@Override
		void close();

	}

	/** The lock of one key, with a reference count that tells when it can be removed. */
	private static final class KeyLock {

		private final Semaphore permit = new Semaphore(1, true);

		private volatile @Nullable Thread holder;

		/**
		 * How many updates hold this lock or wait for it. It is changed only inside
		 * {@code compute} on the map of locks, which makes that thread-safe.
		 */
		private int users;

		KeyLock addUser() {
			this.users++;
			return this;
		}

		/** Counts one user less, and returns {@code null} if none is left. */
		@Nullable KeyLock removeUser() {
			this.users--;
			return (this.users > 0) ? this : null;
		}

	}

}
