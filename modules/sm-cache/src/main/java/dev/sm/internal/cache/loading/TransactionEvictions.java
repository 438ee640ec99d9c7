package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.cache.PartialResultException;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The keys that one transaction has evicted, in all pools. They are deleted again when
 * the transaction ends. Until then, the loads of these keys on its thread are
 * <i>private</i>: they neither read nor write the cache, because their data is not
 * committed.
 * <p>
 * The loads stay private while the transaction is suspended. The transaction of another
 * manager suspends only the callbacks, so a loader can still use the first connection.
 */
public final class TransactionEvictions implements TransactionSynchronization {

	/** Keeps each request within the pool's timeout, also while its keys are moving. */
	private static final int MAX_KEYS_PER_DELETE = 100;

	/** The transactions of a thread that have evicted a key, the innermost one last. */
	private static final ThreadLocal<@Nullable List<TransactionEvictions>> open = new ThreadLocal<>();

	/** The list that contains this transaction. JTA may end it on another thread. */
	private final List<TransactionEvictions> ofThread;

	/** The application's keys, by their stored form. */
	private final Map<View, Map<ByteBuffer, String>> keys = new LinkedHashMap<>();

	private boolean suspended;

	private boolean failureReported;

	private long privateLoads;

	private TransactionEvictions(List<TransactionEvictions> ofThread) {
		this.ofThread = ofThread;
	}

	/**
	 * Deletes a key now, and again when the current transaction ends, if there is one.
	 */
	public static void evict(Pool pool, RequestFactory requests, String key) {
		ByteBuffer stored = ByteBuffer.wrap(requests.stored(key));
		TransactionEvictions transaction = TransactionSynchronizationManager.isSynchronizationActive() ? current()
				: null;
		if (transaction != null) {
			transaction.keys.computeIfAbsent(new View(pool, requests.fence()), (view) -> new LinkedHashMap<>())
				.put(stored, key);
		}
		try {
			new Evictions(pool).await(requests.delete(key));
		}
		catch (RuntimeException ex) {
			if (transaction != null) {
				transaction.failureReported = true;
			}
			throw ex;
		}
	}

	private static TransactionEvictions current() {
		List<TransactionEvictions> all = Objects.requireNonNullElseGet(open.get(), CopyOnWriteArrayList::new);
		open.set(all);
		if (all.isEmpty() || all.get(all.size() - 1).suspended) {
			all.add(new TransactionEvictions(all));
		}
		TransactionEvictions current = all.get(all.size() - 1);
		// Spring ignores a second registration with the same transaction. A listener of a
		// transaction that has ended may begin a new one without suspending the
		// callbacks.
		TransactionSynchronizationManager.registerSynchronization(current);
		return current;
	}

	/**
	 * Returns whether this thread's load of a key must be private, and counts it if so.
	 * @param stored the key as nodes store it
	 */
	static boolean claimPrivateLoad(Pool pool, ByteBuffer stored) {
		for (TransactionEvictions transaction : all()) {
			if (transaction.contains(pool, stored)) {
				transaction.privateLoads++;
				return true;
			}
		}
		return false;
	}

	/** Returns how many private loads the open transactions of this thread have had. */
	static long privateLoads() {
		return all().stream().mapToLong((transaction) -> transaction.privateLoads).sum();
	}

	/** Returns whether this thread has an open transaction that has evicted a key. */
	static boolean any() {
		return !all().isEmpty();
	}

	private static List<TransactionEvictions> all() {
		return Objects.requireNonNullElse(open.get(), List.of());
	}

	private boolean contains(Pool pool, ByteBuffer stored) {
		return this.keys.entrySet()
			.stream()
			.anyMatch((view) -> view.getKey().pool() == pool && view.getValue().containsKey(stored));
	}

	@Override
	public void suspend() {
		this.suspended = true;
	}

	@Override
	public void resume() {
		this.suspended = false;
	}

	/**
	 * Deletes here, because only this callback can throw to the caller of the commit. A
	 * caller that commits although an eviction has failed gets no second exception.
	 */
	@Override
	public void afterCommit() {
		if (!this.failureReported) {
			deleteAgain();
		}
	}

	/**
	 * Spring skips {@link #afterCommit} after a rollback, after a failed commit, and if
	 * an earlier callback has thrown. It logs an exception of this method.
	 */
	@Override
	public void afterCompletion(int status) {
		deleteAgain();
	}

	/** Continues after a failure, so that a node that is down costs only its own keys. */
	private void deleteAgain() {
		if (!this.ofThread.remove(this)) {
			return;
		}
		RuntimeException failure = null;
		for (Map.Entry<View, Map<ByteBuffer, String>> view : this.keys.entrySet()) {
			List<String> evicted = List.copyOf(view.getValue().values());
			for (int from = 0; from < evicted.size(); from += MAX_KEYS_PER_DELETE) {
				try {
					view.getKey().delete(evicted.subList(from, Math.min(from + MAX_KEYS_PER_DELETE, evicted.size())));
				}
				catch (RuntimeException ex) {
					failure = (failure != null) ? failure : ex;
				}
			}
		}
		if (failure != null) {
			// Throw what a delete throws. A PartialResultException is always transient,
			// and would invite a retry of the committed transaction.
			throw (failure instanceof PartialResultException && failure.getCause() instanceof RuntimeException cause)
					? cause : failure;
		}
	}

	/** A pool, with the fence under which keys were evicted, if there is one. */
	private record View(Pool pool, @Nullable Fence fence) {

		void delete(List<String> keys) {
			RequestFactory requests = this.pool.requests();
			Evictions evictions = new Evictions(this.pool);
			List<byte[]> stored = keys.stream().map(requests::stored).toList();
			try {
				evictions.await(requests.multiDelete(keys, stored, this.fence));
			}
			catch (RuntimeException ex) {
				// A retry has no fence, so it could delete the value of the next owner.
				if (this.fence == null) {
					stored.forEach(evictions::retryLater);
				}
				throw ex;
			}
		}

	}

}
