package dev.sm.internal.backplane.cache;

import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.internal.jdbc.JpaSessions;
import org.jspecify.annotations.Nullable;

/**
 * Records how old the data may be from which each thread computes a value. A load can use
 * data that its thread has read before the load began. Its {@linkplain LocalCache start
 * version} must then be the version of that earlier read, or the load would store a value
 * that has been evicted in between. Each method concerns only the calling thread.
 * Thread-safe.
 */
@SuppressWarnings("ThreadLocalUsage") // each application context has its own versions
final class StartVersions {

	private static final int MAX_MISSES = 10_000;

	private final LongSupplier currentVersion;

	/**
	 * The versions at which code without annotations has missed a key. If that thread
	 * puts the key later, its load began then.
	 */
	private final Map<Miss, Long> misses = Caffeine.newBuilder()
		.maximumSize(MAX_MISSES)
		.executor(Runnable::run)
		.<Miss, Long>build()
		.asMap();

	/**
	 * The version from before the current web request read its first entity. It is set
	 * only with open-in-view, which keeps entities until the request ends.
	 */
	private final ThreadLocal<Long> requestVersion = new ThreadLocal<>();

	/**
	 * The version of the last hit on a {@linkplain LocalCache brief value}. It needs no
	 * reset, because it does not affect loads that start later.
	 */
	private final ThreadLocal<Long> briefHitVersion = ThreadLocal.withInitial(() -> 0L);

	StartVersions(LongSupplier currentVersion) {
		this.currentVersion = currentVersion;
	}

	void recordMiss(String cache, Object key) {
		this.misses.putIfAbsent(new Miss(cache, key), this.currentVersion.getAsLong());
	}

	/** Removes and returns the version of a miss, or else returns the current version. */
	long takeMissVersion(String cache, Object key) {
		return Objects.requireNonNullElse(this.misses.remove(new Miss(cache, key)), this.currentVersion.getAsLong());
	}

	/**
	 * Forgets the misses of a key that this thread evicts, because its next put is a new
	 * value.
	 * @param key {@code null} for all keys of the cache
	 */
	void forgetMisses(String cache, @Nullable Object key) {
		if (key != null) {
			this.misses.remove(new Miss(cache, key));
		}
		else {
			this.misses.keySet().removeIf((miss) -> miss.equals(new Miss(cache, miss.key())));
		}
	}

	void recordBriefHit(long version) {
		this.briefHitVersion.set(version);
	}

	boolean hadBriefHitSince(long version) {
		return version < this.briefHitVersion.get();
	}

	void beginRequest() {
		this.requestVersion.set(this.currentVersion.getAsLong());
	}

	/** Moves the version of the request, if there is one, to the current version. */
	void restartRequest() {
		if (this.requestVersion.get() != null) {
			beginRequest();
		}
	}

	/**
	 * Records that this thread has applied its own changes. A request has seen those, so
	 * it may fill the cache again, unless other evictions have happened since it began.
	 */
	void recordOwnChanges(long version) {
		if (Objects.equals(this.requestVersion.get(), version - 1)) {
			this.requestVersion.set(version);
		}
	}

	void endRequest() {
		this.requestVersion.remove();
	}

	/**
	 * Returns the version of the request if it has used JPA, or else the current version.
	 * If every request counted, all those from before an eviction would load the value
	 * separately, and exhaust the connection pool.
	 */
	long entitiesVersion() {
		Long version = this.requestVersion.get();
		return (version != null && JpaSessions.anyMayHaveRead()) ? version : this.currentVersion.getAsLong();
	}

	private record Miss(Thread thread, String cache, Object key) {

		Miss(String cache, Object key) {
			this(Thread.currentThread(), cache, key);
		}

	}

}
