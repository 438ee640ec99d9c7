package dev.sm.internal.coordination.session;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Random secret that all instances share through one key of the store. The first instance
 * writes it, and replaces it if the store was cleared. While the store is unavailable,
 * the last known secret stays valid. Thread-safe.
 */
public final class SharedSecret implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(SharedSecret.class);

	private static final int BYTES = 32;

	private static final int MIN_LENGTH = 20;

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	private final CoordinationStore store;

	private final String key;

	private final EventLoop loop = new EventLoop("sm-secret");

	private final StoreCache cache;

	private volatile List<String> secrets = List.of();

	/** Reads nothing before the {@linkplain #start() start}. */
	public SharedSecret(CoordinationStore store, String key) {
		this.store = store;
		this.key = Keys.check(key);
		this.cache = new StoreCache(store, key, this.loop, this::retryLater, this::changed);
	}

	/** Starts to read and watch the secret. Returns at once. */
	public void start() {
		this.loop.execute(this.cache::read);
	}

	/**
	 * Returns the secret and the previous one, which other instances may still use.
	 * @return the latest first; empty while none is known
	 */
	public List<String> secrets() {
		return this.secrets;
	}

	private void changed(StoreCache cache) {
		Entry entry = cache.get(this.key);
		if (entry == null || entry.value().length() < MIN_LENGTH) {
			write((entry != null) ? entry.revision() : 0);
		}
		else {
			take(entry);
		}
	}

	private void write(long revision) {
		byte[] random = new byte[BYTES];
		new SecureRandom().nextBytes(random);
		String secret = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
		this.store.commit(Transaction.builder().ifUnchanged(this.key, revision).put(this.key, secret).build())
			.whenComplete((result, error) -> {
				if (error != null) {
					logger.debug("The shared secret {} cannot be written", this.key, error);
					retryLater(this.cache::read);
				}
				else {
					this.loop.execute(this.cache::read);
				}
			});
	}

	private void retryLater(Runnable task) {
		this.loop.later(RETRY_DELAY.toNanos(), task);
	}

	private void take(Entry entry) {
		List<String> before = this.secrets;
		if (before.isEmpty() || !before.get(0).equals(entry.value())) {
			this.secrets = before.isEmpty() ? List.of(entry.value()) : List.of(entry.value(), before.get(0));
		}
	}

	@Override
	public void close() {
		this.loop.execute(this.cache::stop);
		this.loop.close(RETRY_DELAY.toNanos());
	}

}
