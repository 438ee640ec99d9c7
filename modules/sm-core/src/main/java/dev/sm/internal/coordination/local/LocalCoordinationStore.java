package dev.sm.internal.coordination.local;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.coordination.HistoryWatch;
import dev.sm.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * Coordination store in the memory of this JVM. All callers that use the same name share
 * one store, and each closes its own view. The store disappears when all views are closed
 * and no session is left. A new store of the same name is empty, and reuses neither
 * revisions nor session ids. Every stage is complete when it is returned. Thread-safe.
 */
public final class LocalCoordinationStore implements CoordinationStore {

	private final String name;

	private final SharedLocalStore shared;

	private boolean closed;

	private LocalCoordinationStore(String name) {
		this.name = name;
		this.shared = SharedLocalStore.acquire(name);
	}

	/** Opens a view of the store with a name, which is created if there is none. */
	public static LocalCoordinationStore shared(String name) {
		return new LocalCoordinationStore(name);
	}

	@Override
	public CompletionStage<Void> endSession(String id) {
		return call((state, nowNanos) -> {
			state.closeSession(id, nowNanos);
			return null;
		});
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		Session.checkTtl(ttl);
		return call((state, nowNanos) -> {
			String id = UUID.randomUUID().toString();
			state.openSession(id, ttl.toNanos(), nowNanos);
			return new StoreSession(id, ttl, () -> renew(id));
		});
	}

	private CompletionStage<Void> renew(String id) {
		return call((state, nowNanos) -> {
			state.renewSession(id, nowNanos);
			return null;
		});
	}

	@Override
	public CompletionStage<@Nullable Entry> get(String key) {
		Keys.check(key);
		return call((state, nowNanos) -> state.get(key, nowNanos));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		Keys.check(prefix);
		return call((state, nowNanos) -> state.list(prefix, nowNanos));
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return call((state, nowNanos) -> state.commit(transaction, nowNanos));
	}

	@Override
	public synchronized Watch watch(String prefix, long afterRevision, WatchListener listener) {
		HistoryWatch watch = new HistoryWatch(this.shared, this.shared.deliveries(), prefix, afterRevision, listener);
		if (!this.closed) {
			this.shared.watch(this, watch);
		}
		return watch;
	}

	@Override
	public synchronized void close() {
		if (!this.closed) {
			this.closed = true;
			this.shared.release(this);
		}
	}

	private synchronized <T> CompletionStage<T> call(SharedLocalStore.Action<T> action) {
		if (this.closed) {
			return CompletableFuture
				.failedStage(new CoordinationException("the local store '" + this.name + "' is closed"));
		}
		try {
			return CompletableFuture.completedStage(this.shared.locked(action));
		}
		catch (CoordinationException ex) {
			return CompletableFuture.failedStage(ex);
		}
	}

	@Override
	public String toString() {
		return "local store '" + this.name + "'";
	}

}
