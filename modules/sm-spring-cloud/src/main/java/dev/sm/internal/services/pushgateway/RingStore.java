package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.Objects;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.coordination.session.StoreCache;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares the {@link GatewayRing} through one key of the coordination store, so that all
 * proxies send a group to the same gateway. It watches that key on its own event loop,
 * and passes each new ring to the router. Thread-safe.
 */
final class RingStore {

	private static final Logger logger = LoggerFactory.getLogger(RingStore.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	private final CoordinationStore store;

	private final String key;

	private final PushgatewayRouter router;

	private final EventLoop loop = new EventLoop("sm-pushgateway-ring");

	private final StoreCache cache;

	private volatile boolean loaded;

	/** The key as it was last read, or {@code null} if it was absent. */
	private volatile @Nullable Entry stored;

	RingStore(CoordinationStore store, String prefix, String name, PushgatewayRouter router) {
		this.store = store;
		this.key = key(prefix, name);
		this.router = router;
		this.cache = new StoreCache(store, this.key, this.loop, (task) -> this.loop.later(RETRY_DELAY.toNanos(), task),
				this::changed);
	}

	static String key(String prefix, String name) {
		return Keys.child(Keys.child(prefix, "pushgateways"), name);
	}

	/** Starts to read and watch the set. Returns immediately. */
	void start() {
		this.loop.execute(this.cache::read);
	}

	/** Whether the store has responded, so that the router has the stored set. */
	boolean isLoaded() {
		return this.loaded;
	}

	/** Whether the router uses a ring that the store no longer has. */
	boolean isLost() {
		return this.stored == null && !this.router.ring().equals(GatewayRing.EMPTY);
	}

	/**
	 * Reads the key again, and returns immediately. The watch can miss that the store has
	 * lost its data, if the store has reached its former revision before the watch
	 * reconnects.
	 */
	void refresh() {
		Entry before = this.stored;
		Futures.send(() -> this.store.get(this.key))
			.thenAccept((entry) -> this.loop.execute(() -> updateUnlessOvertaken(before, entry)));
	}

	private synchronized void updateUnlessOvertaken(@Nullable Entry before, @Nullable Entry entry) {
		if (Objects.equals(before, this.stored)) {
			updateRouter(entry);
		}
	}

	private void changed(StoreCache cache) {
		updateRouter(cache.get(this.key));
		this.loaded = true;
	}

	/** Replaces a ring, unless the store has another one by now. */
	void replace(GatewayTopology current, GatewayRing ring) {
		BlockingStore store = BlockingStore.of(this.store, TIMEOUT, (reason,
				cause) -> new CoordinationException("could not write the list of Pushgateways: " + reason, cause));
		store.commit(
				Transaction.builder().ifUnchanged(this.key, current.revision()).put(this.key, ring.encode()).build());
		updateRouter(store.get(this.key));
	}

	private synchronized void updateRouter(@Nullable Entry entry) {
		// A store that has lost data may use a revision again, for another ring.
		if (Objects.equals(entry, this.stored)) {
			return;
		}
		this.stored = entry;
		if (entry == null) {
			// Pushes go on. With revision 0, the leader's next write creates the key.
			this.router.use(this.router.ring(), 0);
		}
		else {
			try {
				GatewayRing ring = GatewayRing.decode(entry.value());
				logger.info("Active Pushgateways: {}", ring.members().keySet());
				this.router.use(ring, entry.revision());
			}
			catch (IllegalArgumentException ex) {
				logger.error("Ignoring the unreadable set of Pushgateways in '{}': {}", this.key, ex.getMessage());
			}
		}
	}

	void close() {
		this.loop.execute(this.cache::stop);
		this.loop.close(RETRY_DELAY.toNanos());
	}

}
