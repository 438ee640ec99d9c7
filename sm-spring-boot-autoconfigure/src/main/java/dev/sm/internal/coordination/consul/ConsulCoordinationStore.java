package dev.sm.internal.coordination.consul;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import javax.net.ssl.SSLContext;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import org.jspecify.annotations.Nullable;

/**
 * Coordination store on Consul 1.8 or newer, accessed through one agent. Revisions are
 * Consul's {@code ModifyIndex}, and all reads are consistent.
 * <p>
 * A Consul session has a TTL of at least 10 seconds and expires up to twice that after
 * its last renewal. So each session is also bound to a TTL check of the agent, which ends
 * it a second after the requested TTL. Consul's own TTL covers the loss of the agent. If
 * the token may not register the service of the check, only Consul's own TTL applies.
 * <p>
 * A watch from a revision that was not just listed reads the prefix first, on the calling
 * thread. Thread-safe.
 */
public final class ConsulCoordinationStore implements CoordinationStore {

	private final Settings settings;

	private final ConsulConnection connection;

	private final ConsulBases bases = new ConsulBases();

	/** Opens the store, without waiting for a connection. */
	public ConsulCoordinationStore(Settings settings) {
		this.settings = settings;
		this.connection = new ConsulConnection(settings);
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		Session.checkTtl(ttl);
		return this.connection.submit((calls) -> new ConsulSessions(this.connection).open(calls, ttl));
	}

	@Override
	@SuppressWarnings("NullAway") // does not follow @Nullable type arguments
	public CompletionStage<@Nullable Entry> get(String key) {
		Keys.check(key);
		return this.connection.submit((calls) -> new ConsulReads(calls).get(key));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		Keys.check(prefix);
		return this.connection.submit((calls) -> {
			Snapshot snapshot = new ConsulReads(calls).list(prefix);
			this.bases.remember(prefix, snapshot);
			return snapshot;
		});
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() != null
					&& !ConsulSessions.isId(put.sessionId())) {
				return CompletableFuture.failedStage(new SessionLostException(put.sessionId()));
			}
		}
		return this.connection
			.submit((calls) -> new ConsulCommit(calls, transaction, this.connection::nextFlag).apply());
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		ConsulView view = new ConsulView(Keys.check(prefix), afterRevision, this.bases.take(prefix, afterRevision));
		ConsulWatch watch = new ConsulWatch(this.connection, view, listener);
		watch.start();
		return watch;
	}

	@Override
	public void close() {
		this.connection.close();
	}

	@Override
	public String toString() {
		return "Consul at " + this.settings.agent();
	}

	/**
	 * Connection settings for Consul.
	 *
	 * @param agent the URL of the agent, {@code http} or {@code https} with host, port
	 * and an optional path. It must be one agent, not a load balancer, because the agent
	 * has the checks.
	 * @param token the token, or {@code null} for none
	 * @param sslContext the keys and trust for {@code https}, or {@code null} for those
	 * of the JVM
	 * @param requestTimeout the timeout of one request, including the connection; should
	 * be shorter than the interval of session renewals
	 */
	public record Settings(URI agent, @Nullable String token, @Nullable SSLContext sslContext,
			Duration requestTimeout) {

		public Settings {
			boolean http = "http".equals(agent.getScheme()) || "https".equals(agent.getScheme());
			if (agent.getUserInfo() != null) {
				throw new IllegalArgumentException(
						"URL of the Consul agent at host '" + agent.getHost() + "' must not contain a user");
			}
			if (!http || agent.getHost() == null || agent.getPort() < 0 || agent.getQuery() != null) {
				throw new IllegalArgumentException("URL '" + agent
						+ "' of the Consul agent must have the scheme http or https, a host and a port");
			}
			if (requestTimeout.compareTo(Duration.ofMillis(100)) < 0
					|| requestTimeout.compareTo(Duration.ofMinutes(1)) > 0) {
				throw new IllegalArgumentException(
						"'requestTimeout' of Consul must be between 100 ms and 1 minute (was " + requestTimeout + ")");
			}
		}

		@Override
		public String toString() {
			return "Settings[agent=" + this.agent + ", requestTimeout=" + this.requestTimeout + "]";
		}

	}

}
