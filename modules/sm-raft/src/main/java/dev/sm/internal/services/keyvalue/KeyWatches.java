package dev.sm.internal.services.keyvalue;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Snapshot;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Opens the {@link KeyWatch}es of HTTP clients, limits their number, and ends them when
 * the application stops. Thread-safe.
 */
public final class KeyWatches extends UnpausedLifecycle {

	private static final int MAX_WATCHES = 200;

	private final CoordinationStore store;

	private final Duration heartbeatInterval;

	private final Set<KeyWatch> open = ConcurrentHashMap.newKeySet();

	/** Threads that write to clients, at most one for each. */
	private final ExecutorService writers = Threads.cachedPool("sm-raft-http-watch");

	public KeyWatches(CoordinationStore store, Duration heartbeatInterval) {
		this.store = store;
		this.heartbeatInterval = heartbeatInterval;
	}

	/**
	 * Starts a watch. It first sends all existing keys, unless the client has seen them,
	 * and then all changes.
	 * @param seen the revision that the client has seen, or {@code null}
	 */
	SseEmitter open(String prefix, @Nullable Long seen) {
		KeyWatch watch = new KeyWatch(this.writers, this.open::remove);
		this.open.add(watch);
		try {
			if (isStopped()) {
				throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, "the application is stopping");
			}
			if (this.open.size() > MAX_WATCHES) {
				throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE,
						"there are " + MAX_WATCHES + " watches already");
			}
			long from;
			if (seen != null) {
				from = seen;
			}
			else {
				Snapshot present = Futures.join(this.store.list(prefix));
				watch.sendSnapshot(present);
				from = present.revision();
			}
			watch.attach(this.store.watch(prefix, from, watch));
		}
		catch (RuntimeException ex) {
			watch.end();
			throw ex;
		}
		watch.sendHeartbeats(this.heartbeatInterval);
		return watch.emitter();
	}

	/** Ends all streams. The web server's graceful shutdown would wait for them. */
	@Override
	public void stop() {
		super.stop();
		this.open.forEach((watch) -> watch.onGap("the application is stopping"));
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.LONG_POLLS;
	}

}
