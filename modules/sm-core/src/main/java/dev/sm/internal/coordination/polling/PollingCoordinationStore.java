package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * Base class for coordination stores on a server without sessions and watches, such as a
 * database, which instances poll. Thread-safe.
 * <p>
 * The expiry of a session does not depend on the time of day. Each instance reads how
 * often the sessions were renewed, and removes a session whose count has not changed for
 * its TTL by the instance's own monotonic clock.
 */
public abstract class PollingCoordinationStore implements CoordinationStore {

	private final GuardedBackend backend;

	private final StorePoller poller;

	/**
	 * Opens the store, without waiting for a connection.
	 * @param name the name of the store in messages
	 * @param backend sends requests to the server, and is closed with the store
	 * @param pollInterval how often an idle instance looks for changes, or {@code null}
	 * for an interval that grows with the number of instances
	 */
	protected PollingCoordinationStore(String name, PollingBackend backend, Duration requestTimeout,
			@Nullable Duration pollInterval) {
		this.poller = new StorePoller(name, backend, requestTimeout, pollInterval);
		this.backend = this.poller.backend();
	}

	/** Returns the witness of the sessions whose holders use this store. */
	public SessionWitness witness() {
		return this.backend;
	}

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> endSession(String id) {
		return this.poller.request("close session", (deadline) -> {
			this.backend.closeSession(id, deadline);
			this.poller.wake();
			return null;
		});
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		Session.checkTtl(ttl);
		return this.poller.request("open session", (deadline) -> {
			String id = UUID.randomUUID().toString();
			this.backend.openSession(id, ttl, deadline);
			this.poller.wake();
			return new StoreSession(id, ttl, () -> renew(id));
		});
	}

	@SuppressWarnings("NullAway") // the only value of Void
	private CompletionStage<Void> renew(String id) {
		return this.poller.renewal((deadline) -> {
			if (!this.backend.renewSession(id, deadline)) {
				throw new SessionLostException(id);
			}
			return null;
		});
	}

	@Override
	@SuppressWarnings("NullAway") // does not follow @Nullable type arguments
	public CompletionStage<@Nullable Entry> get(String key) {
		Keys.check(key);
		return this.poller.request("get", (deadline) -> this.backend.get(key, deadline));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		Keys.check(prefix);
		return this.poller.request("list", (deadline) -> this.backend.list(prefix, deadline));
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return this.poller.request("commit", (deadline) -> {
			CommitResult result = this.backend.commit(transaction, deadline);
			this.poller.wake();
			return result;
		});
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		return this.poller.watch(prefix, afterRevision, listener);
	}

	@Override
	public void close() {
		this.poller.close();
	}

	@Override
	public String toString() {
		return this.poller.toString();
	}

}
