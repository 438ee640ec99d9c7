package dev.sm.internal.coordination.session;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.OptionalLong;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Random secret that all instances share through one key of the store, and replace at
 * intervals. While the store is unavailable, the last known secrets stay valid.
 * Thread-safe.
 */
public final class SharedSecret implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(SharedSecret.class);

	private static final int BYTES = 32;

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	private final CoordinationStore store;

	private final String key;

	private final Duration interval;

	private final EventLoop loop = new EventLoop("sm-secret");

	private final EventLoop.WakeUp replacement = this.loop.wakeUp(this::replace);

	private final StoreCache cache;

	private volatile @Nullable SecretRing ring;

	/**
	 * Reads nothing before the {@linkplain #start() start}.
	 * @param interval how long a secret is used to sign
	 */
	public SharedSecret(CoordinationStore store, String key, Duration interval) {
		this.store = store;
		this.key = Keys.check(key);
		this.interval = interval;
		this.cache = new StoreCache(store, key, this.loop, this::retryLater, this::changed);
	}

	/** Starts to read and watch the secret. Returns at once. */
	public void start() {
		this.loop.execute(this.cache::read);
	}

	/**
	 * Returns the secrets that are valid.
	 * @return the one to sign with first; empty while none is known
	 */
	public List<String> secrets() {
		SecretRing ring = this.ring;
		return (ring != null) ? ring.valid() : List.of();
	}

	private void changed(StoreCache cache) {
		Entry entry = cache.get(this.key);
		SecretRing stored = (entry != null) ? SecretRing.parse(entry.value()) : null;
		long now = System.currentTimeMillis();
		if (stored == null || stored.isOutdated(this.ring, now, this.interval)) {
			replace();
			return;
		}
		this.ring = stored;
		this.replacement.set(OptionalLong.of(this.loop.now() + stored.left(now, this.interval).toNanos()), 0);
	}

	/** All instances try this, and one succeeds. */
	private void replace() {
		this.replacement.set(OptionalLong.empty(), 0);
		Entry entry = this.cache.get(this.key);
		SecretRing next = SecretRing.after(this.ring, System.currentTimeMillis(), SharedSecret::random);
		Transaction write = Transaction.builder()
			.ifUnchanged(this.key, (entry != null) ? entry.revision() : 0)
			.put(this.key, next.text())
			.build();
		Futures.send(() -> this.store.commit(write)).whenComplete((result, error) -> {
			if (error != null) {
				logger.debug("The shared secret {} cannot be written", this.key, error);
				retryLater(this.cache::read);
			}
			else {
				this.loop.execute(this.cache::read);
			}
		});
	}

	private static String random() {
		byte[] random = new byte[BYTES];
		new SecureRandom().nextBytes(random);
		return Base64.getUrlEncoder().withoutPadding().encodeToString(random);
	}

	private void retryLater(Runnable task) {
		this.loop.later(RETRY_DELAY.toNanos(), task);
	}

	@Override
	public void close() {
		this.loop.execute(this.cache::stop);
		this.loop.close(RETRY_DELAY.toNanos());
	}

}
