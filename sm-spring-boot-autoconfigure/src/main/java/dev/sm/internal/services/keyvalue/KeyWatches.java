package dev.sm.internal.services.keyvalue;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Snapshot;
import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Registry of the watches of HTTP clients. Thread-safe.
 */
final class KeyWatches {

	private static final int MAX_WATCHES = 200;

	private final CoordinationStore store;

	private final AtomicInteger open = new AtomicInteger();

	/** Threads that write to clients, at most one for each. */
	private final ExecutorService writers = Executors.newCachedThreadPool(DaemonThreads.named("sm-raft-http-watch"));

	KeyWatches(CoordinationStore store) {
		this.store = store;
	}

	/**
	 * Starts a watch. It first sends all existing keys, unless the client has seen them,
	 * and then all changes.
	 * @param seen the revision that the client has seen, or {@code null}
	 */
	SseEmitter open(String prefix, @Nullable Long seen) {
		if (this.open.incrementAndGet() > MAX_WATCHES) {
			this.open.decrementAndGet();
			throw new HttpFailure(HttpStatus.SERVICE_UNAVAILABLE, "there are " + MAX_WATCHES + " watches already");
		}
		KeyWatch watch = new KeyWatch(this.writers, this.open::decrementAndGet);
		try {
			long from;
			if (seen != null) {
				from = seen;
			}
			else {
				Snapshot present = Futures.join(this.store.list(prefix));
				watch.begin(present);
				from = present.revision();
			}
			watch.follow(this.store.watch(prefix, from, watch));
		}
		catch (RuntimeException ex) {
			watch.end();
			throw ex;
		}
		return watch.emitter();
	}

}
