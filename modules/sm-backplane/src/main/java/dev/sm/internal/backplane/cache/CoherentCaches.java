package dev.sm.internal.backplane.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.Subscriber;
import dev.sm.internal.backplane.protocol.Broadcast;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * All Caffeine caches of this instance. It sends their evictions, and applies those of
 * the other instances. Thread-safe.
 */
public final class CoherentCaches implements Subscriber {

	private static final int MAX_MISSES = 10_000;

	private final Backplane backplane;

	private final KeyCodec keys = new KeyCodec();

	/** See {@link LocalCache}. */
	private final AtomicLong versions = new AtomicLong();

	/** By their native caches. Those of several managers may have the same name. */
	private final Map<Object, CoherentCache> caches = new ConcurrentHashMap<>();

	/**
	 * The versions at which code without annotations has missed a key. If that thread
	 * puts the key later, its load began then.
	 */
	private final Map<Miss, Long> misses = Caffeine.newBuilder()
		.maximumSize(MAX_MISSES)
		.executor(Runnable::run)
		.<Miss, Long>build()
		.asMap();

	/** What the annotations of the method that a thread is running have changed. */
	@SuppressWarnings("ThreadLocalUsage") // one for each application context
	private final ThreadLocal<@Nullable List<Change>> methodChanges = new ThreadLocal<>();

	/**
	 * The version at which a thread has {@linkplain #onRequestBegin() begun a request}.
	 */
	@SuppressWarnings("ThreadLocalUsage") // one for each application context
	private final ThreadLocal<Long> requestVersion = new ThreadLocal<>();

	private CoherentCaches(Backplane backplane) {
		this.backplane = backplane;
	}

	/** Creates the caches' subscriber. Call it before the backplane starts. */
	public static CoherentCaches on(Backplane backplane) {
		CoherentCaches caches = new CoherentCaches(backplane);
		backplane.subscribe(Backplane.CACHES, caches);
		return caches;
	}

	/**
	 * Returns what the application must use instead of a cache. A cache of another
	 * provider is returned as it is.
	 * @param invocation the annotated method that will use it, if any
	 */
	Cache decorate(Cache cache, @Nullable CacheOperationInvocationContext<?> invocation) {
		if (cache instanceof CoherentCache coherent) {
			return (invocation != null) ? coherent.usedBy(invocation) : coherent;
		}
		if (cache instanceof CaffeineCache caffeine) {
			CoherentCache known = this.caches.get(caffeine.getNativeCache());
			return decorate((known != null) ? known : register(caffeine), invocation);
		}
		if (cache instanceof TransactionAwareCacheDecorator decorator
				&& decorator.getTargetCache() instanceof CaffeineCache caffeine) {
			return new TransactionAwareCacheDecorator(decorate(caffeine, invocation));
		}
		// A decorator is in step only if what it wraps has come from sm.
		if (cache.getNativeCache() instanceof com.github.benmanes.caffeine.cache.Cache<?, ?> inner
				&& !NativeCacheProxy.isProxy(inner)) {
			throw customClass(cache);
		}
		return cache;
	}

	private static StartFailureException customClass(Cache cache) {
		return new StartFailureException(
				"The cache '" + cache.getName() + "' is a " + cache.getClass().getName()
						+ ", and sm can keep only Spring's own CaffeineCache in step.",
				"Use a plain CaffeineCacheManager, and let a KeyGenerator add what belongs to each key.");
	}

	/**
	 * Is synchronized with {@link #inOneStep}, which must not pass a cache that is being
	 * added.
	 */
	private synchronized CoherentCache register(CaffeineCache cache) {
		// sm would skip the methods of a subclass, which may add a tenant to each key
		if (cache.getClass() != CaffeineCache.class) {
			throw customClass(cache);
		}
		if (cache.getNativeCache() instanceof LoadingCache) {
			throw new StartFailureException("The cache '" + cache.getName()
					+ "' has a CacheLoader, whose loads sm cannot keep in step with the evictions of other instances.",
					"Load its values with @Cacheable(sync = true) instead.");
		}
		return this.caches.computeIfAbsent(cache.getNativeCache(),
				(same) -> new CoherentCache(this, new LocalCache(cache, version())));
	}

	boolean isCurrent() {
		return this.backplane.isCurrent();
	}

	KeyCodec keys() {
		return this.keys;
	}

	long version() {
		return this.versions.get();
	}

	void recordMiss(String cache, Object key) {
		this.misses.putIfAbsent(new Miss(cache, key), version());
	}

	/** Returns the version of this thread's miss of a key, or else the present one. */
	long takeMiss(String cache, Object key) {
		return Objects.requireNonNullElse(this.misses.remove(new Miss(cache, key)), version());
	}

	/** After its own eviction of a key, or of all, a thread's next put is a new value. */
	void forgetMisses(String cache, @Nullable Object key) {
		if (key != null) {
			this.misses.remove(new Miss(cache, key));
		}
		else {
			this.misses.keySet().removeIf((miss) -> miss.equals(new Miss(cache, miss.key())));
		}
	}

	/** Notes the version at which this thread's transaction has begun. */
	void onTransactionBegin() {
		if (isInTransaction()) {
			TransactionSynchronizationManager.registerSynchronization(new PendingChanges(version()));
		}
	}

	/** Notes that this thread begins a request, in which open-in-view keeps entities. */
	public void onRequestBegin() {
		this.requestVersion.set(version());
	}

	public void onRequestEnd() {
		this.requestVersion.remove();
	}

	/**
	 * Returns the version at which this thread's request or transaction began, or else
	 * the present one. A load counts from then, because JPA's entities and the database's
	 * snapshot can be that old.
	 */
	long snapshotVersion() {
		PendingChanges transaction = transaction();
		long request = Objects.requireNonNullElse(this.requestVersion.get(), version());
		return (transaction != null) ? Math.min(transaction.beganAt, request) : request;
	}

	private static boolean isInTransaction() {
		return TransactionSynchronizationManager.isSynchronizationActive()
				&& TransactionSynchronizationManager.isActualTransactionActive();
	}

	private @Nullable PendingChanges transaction() {
		if (!isInTransaction()) {
			return null;
		}
		for (TransactionSynchronization each : TransactionSynchronizationManager.getSynchronizations()) {
			if (each instanceof PendingChanges pending && pending.belongsTo(this)) {
				return pending;
			}
		}
		// Its manager is no bean, so the transaction may be of any age.
		PendingChanges pending = new PendingChanges(0);
		TransactionSynchronizationManager.registerSynchronization(pending);
		return pending;
	}

	/** Runs a method with its annotations, and then applies their changes together. */
	@Nullable Object runChangingMethod(Supplier<@Nullable Object> method) {
		return this.backplane.<@Nullable Object>holdingBack(() -> {
			List<Change> outer = this.methodChanges.get();
			List<Change> changes = new ArrayList<>();
			this.methodChanges.set(changes);
			try {
				return method.get();
			}
			finally {
				this.methodChanges.set(outer);
				if (!changes.isEmpty()) {
					apply(changes, true);
				}
			}
		});
	}

	/**
	 * Applies a change on all instances: at the end of its transaction, at the end of its
	 * annotated method, or else now.
	 */
	void submit(Change change, boolean byAnnotation) {
		PendingChanges transaction = transaction();
		List<Change> ofMethod = byAnnotation ? this.methodChanges.get() : null;
		if (transaction != null && !transaction.ended) {
			transaction.add(change);
			change.preview();
		}
		else if (ofMethod != null) {
			ofMethod.add(change);
			change.preview();
		}
		else {
			apply(List.of(change), true);
		}
	}

	private void apply(List<Change> changes, boolean keepValues) {
		inOneStep((version) -> {
			changes.forEach((change) -> change.apply(keepValues, version));
			// A request knows its own changes, so it may fill the cache again after them.
			if (Objects.equals(this.requestVersion.get(), version - 1)) {
				this.requestVersion.set(version);
			}
		});
		byte[] message = Eviction.encode(changes.stream().map(Change::eviction).distinct().toList());
		this.backplane.awaitDelivery(this.backplane.publishToOthers(Backplane.CACHES, message));
	}

	@Override
	public void onMessage(Broadcast message) {
		inOneStep((version) -> {
			for (Eviction eviction : Eviction.decode(message.body())) {
				Object key = (eviction.key() != null) ? this.keys.decode(eviction.key()) : null;
				for (CoherentCache cache : this.caches.values()) {
					if (cache.getName().equals(eviction.cache())) {
						cache.local().evict(key, version);
					}
				}
			}
		});
	}

	@Override
	public void onGap() {
		inOneStep((version) -> this.caches.values().forEach((cache) -> cache.local().evict(null, version)));
	}

	/**
	 * A background thread can write until its pool closes, which is after the backplane
	 * has stopped. The old values of those keys would otherwise stay here.
	 */
	@Override
	public void onSenderExit() {
		onGap();
	}

	/**
	 * Gives some evictions the next version, and lets loads see it only afterwards. So a
	 * load that begins among them overlaps them all. It could otherwise fill one cache
	 * again from another, which still has the old value.
	 */
	private synchronized void inOneStep(LongConsumer evictions) {
		evictions.accept(version() + 1);
		this.versions.incrementAndGet();
	}

	private record Miss(Thread thread, String cache, Object key) {

		Miss(String cache, Object key) {
			this(Thread.currentThread(), cache, key);
		}

	}

	/**
	 * The changes of one transaction. They take effect here at once, as without sm, and
	 * again on all instances at its end, because others can load the old value until
	 * then.
	 */
	private final class PendingChanges implements TransactionSynchronization {

		private final long beganAt;

		private final List<Change> changes = new ArrayList<>();

		private boolean partlyRolledBack;

		private boolean ended;

		PendingChanges(long beganAt) {
			this.beganAt = beganAt;
		}

		/** One thread can use the caches of several application contexts. */
		boolean belongsTo(CoherentCaches caches) {
			return caches == CoherentCaches.this;
		}

		void add(Change change) {
			if (this.changes.isEmpty()) {
				CoherentCaches.this.backplane.reserve();
			}
			this.changes.add(change);
		}

		/** Comes first, so that whoever is told of the commit finds no old value. */
		@Override
		public int getOrder() {
			return HIGHEST_PRECEDENCE;
		}

		@Override
		public void savepointRollback(Object savepoint) {
			this.partlyRolledBack = true;
		}

		@Override
		public void afterCommit() {
			afterCompletion(STATUS_COMMITTED);
		}

		/**
		 * Evicts after a rollback too, because a commit that has failed may have arrived.
		 */
		@Override
		public void afterCompletion(int status) {
			boolean due = !this.ended && !this.changes.isEmpty();
			this.ended = true;
			if (due) {
				try {
					apply(this.changes, status == STATUS_COMMITTED && !this.partlyRolledBack);
				}
				finally {
					CoherentCaches.this.backplane.release();
				}
			}
		}

	}

}
