package dev.sm.internal.coordination.etcd;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import javax.net.ssl.SSLContext;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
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
import dev.sm.internal.coordination.StoreSession;
import dev.sm.internal.start.HostAndPort;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Coordination store on etcd 3.4 or newer. Sessions are leases, and revisions are etcd's.
 * etcd counts a lease's TTL in seconds and rounds it up to about twice its election
 * timeout at least. The store connects in the background and keeps retrying while it is
 * open. Without a connection, calls wait for one until the request timeout, and are not
 * sent after that. A long list takes one request for each page. Thread-safe.
 */
public final class EtcdCoordinationStore implements CoordinationStore {

	private static final long MAX_ELECTION_SECONDS = 60;

	private static final int PAGE_SIZE = 512;

	private final Settings settings;

	private final EtcdConnection connection;

	/** Opens the store, without waiting for a connection. */
	public EtcdCoordinationStore(Settings settings) {
		this.settings = settings;
		this.connection = new EtcdConnection(settings);
	}

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> endSession(String id) {
		CompletableFuture<Void> result = new CompletableFuture<>();
		this.connection
			.send(new EtcdRequest<>("close", true, id,
					(client) -> client.getLeaseClient().revoke(EtcdMessages.leaseId(id))))
			.whenComplete((revoked, failure) -> {
				if (failure == null || failure instanceof SessionLostException) {
					result.complete(null);
				}
				else {
					result.completeExceptionally(failure);
				}
			});
		return result;
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		long seconds = Session.checkTtl(ttl).plusNanos(999_999_999).toSeconds();
		// not repeatable: if the response is lost, a second lease would exist besides
		// this
		return this.connection
			.send(new EtcdRequest<>("open session", false, null, (client) -> client.getLeaseClient().grant(seconds)))
			.thenApply((granted) -> session(granted.getID(), granted.getTTL(), seconds));
	}

	/**
	 * Creates the session of a lease. etcd extends a short TTL because of its election
	 * timeout, which is a minute at most.
	 */
	private Session session(long id, long grantedTtlSeconds, long requestedTtlSeconds) {
		if (id == 0 || grantedTtlSeconds < 1 || grantedTtlSeconds > requestedTtlSeconds + MAX_ELECTION_SECONDS * 3) {
			throw new CoordinationException("etcd granted a lease that cannot be used: id " + id + " for "
					+ grantedTtlSeconds + " s (asked for " + requestedTtlSeconds + " s)");
		}
		return new StoreSession(EtcdMessages.sessionId(id), Duration.ofSeconds(grantedTtlSeconds), () -> renew(id));
	}

	/**
	 * Each renewal is a separate call with its own response, so the holder knows when the
	 * new TTL started.
	 */
	@SuppressWarnings("NullAway") // the only value of Void
	private CompletionStage<Void> renew(long leaseId) {
		return this.connection
			.send(new EtcdRequest<>("renew", true, EtcdMessages.sessionId(leaseId),
					(client) -> client.getLeaseClient().keepAliveOnce(leaseId)))
			.thenApply((alive) -> null);
	}

	@Override
	@SuppressWarnings("NullAway") // does not follow @Nullable type arguments
	public CompletionStage<@Nullable Entry> get(String key) {
		ByteSequence bytes = EtcdMessages.bytes(Keys.check(key));
		return this.connection.send(new EtcdRequest<>("get", true, null, (client) -> client.getKVClient().get(bytes)))
			.thenApply((found) -> found.getKvs().isEmpty() ? null : EtcdMessages.entry(found.getKvs().get(0)));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		return page(Keys.check(prefix), EtcdMessages.bytes(prefix), 0, new ArrayList<>());
	}

	private CompletionStage<Snapshot> page(String prefix, ByteSequence from, long revision, List<Entry> entries) {
		GetOption option = GetOption.builder()
			.withRange(EtcdMessages.end(prefix))
			.withRevision(revision)
			.withLimit(PAGE_SIZE)
			.build();
		return this.connection
			.send(new EtcdRequest<>("list", true, null, (client) -> client.getKVClient().get(from, option)))
			.thenCompose((page) -> {
				long readRevision = (revision != 0) ? revision : page.getHeader().getRevision();
				page.getKvs()
					.stream()
					.map(EtcdMessages::entry)
					.filter((entry) -> Keys.covers(prefix, entry.key()))
					.forEach(entries::add);
				if (page.isMore()) {
					return page(prefix, next(page.getKvs(), from), readRevision, entries);
				}
				// etcd orders by bytes, the SPI by characters: not the same above U+FFFF
				entries.sort(Comparator.comparing(Entry::key));
				return CompletableFuture.completedFuture(new Snapshot(readRevision, entries));
			});
	}

	private static ByteSequence next(List<KeyValue> page, ByteSequence from) {
		ByteSequence last = page.isEmpty() ? null : page.get(page.size() - 1).getKey();
		if (last == null || Arrays.compareUnsigned(last.getBytes(), from.getBytes()) < 0) {
			throw new CoordinationException("etcd returned a page of 'list' that does not continue the previous one");
		}
		return last.concat(ByteSequence.from(new byte[1]));
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return this.connection
			.send(new EtcdRequest<>("commit", false, sessionOf(transaction),
					(client) -> EtcdMessages.fill(client.getKVClient().txn(), transaction).commit()))
			.thenApply((done) -> new CommitResult(done.isSucceeded(), done.getHeader().getRevision()));
	}

	private static @Nullable String sessionOf(Transaction transaction) {
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() != null) {
				return put.sessionId();
			}
		}
		return null;
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		EtcdWatch watch = new EtcdWatch(this.connection, prefix, afterRevision, listener);
		watch.start();
		return watch;
	}

	@Override
	public void close() {
		this.connection.close();
	}

	@Override
	public String toString() {
		return "etcd at " + this.settings.endpoints();
	}

	/**
	 * Connection settings for etcd.
	 *
	 * @param endpoints the URLs of its members, {@code http} or {@code https} with host
	 * and port; requests go to any of them
	 * @param username the user, or {@code null} for none
	 * @param sslContext the keys and trust for {@code https}, or {@code null} for those
	 * of the JVM
	 * @param requestTimeout the timeout of one request, including the connection; should
	 * be shorter than the interval of session renewals
	 */
	public record Settings(List<URI> endpoints, @Nullable String username, @Nullable String password,
			@Nullable SSLContext sslContext, Duration requestTimeout) {

		public Settings {
			endpoints = List.copyOf(endpoints);
			Assert.isTrue(!endpoints.isEmpty(), "'endpoints' of etcd must not be empty");
			endpoints.forEach(Settings::check);
			if ((username == null) != (password == null)) {
				throw new IllegalArgumentException("'username' and 'password' of etcd must be given together");
			}
		}

		private static void check(URI endpoint) {
			boolean http = "http".equals(endpoint.getScheme()) || "https".equals(endpoint.getScheme());
			HostAndPort member = HostAndPort.of(endpoint);
			if (HostAndPort.hasUserInfo(endpoint)) {
				throw new IllegalArgumentException(
						"endpoint of etcd at host '" + ((member != null) ? member.host() : "")
								+ "' must not contain a user: set 'username' and 'password'");
			}
			if (!http || member == null || member.port() < 0) {
				throw new IllegalArgumentException(
						"endpoint '" + endpoint + "' of etcd must be a URL with scheme http or https, host and port");
			}
		}

		@Override
		public String toString() {
			return "Settings[endpoints=" + this.endpoints + ", username=" + this.username + ", requestTimeout="
					+ this.requestTimeout + "]";
		}

	}

}
