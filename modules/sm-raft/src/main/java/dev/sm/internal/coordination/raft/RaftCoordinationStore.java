package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.GroupAccess;
import dev.sm.internal.coordination.StoreSession;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Coordination store embedded in the instances, which form a Raft group. Each member has
 * the whole state in memory and its log on disk. Writes and reads need a majority of the
 * members. Sessions expire by the clock of the log; after a change of leader, each gets
 * its full TTL again.
 * <p>
 * A member with an empty data directory founds the group together with a majority of the
 * configured members if none of them belongs to one, and joins the group otherwise. It
 * does so in the background and keeps retrying while it is open; until then, calls wait
 * up to the request timeout. While this member cannot write its log, its calls fail, so
 * that other instances take over its shards. Thread-safe.
 */
public final class RaftCoordinationStore implements CoordinationStore, GroupAccess {

	private final RaftRequestExecutor executor;

	/**
	 * Opens the store: locks the data directory, binds the address, and continues in the
	 * background.
	 * @throws RefusedException if the directory or the address cannot be used
	 */
	public RaftCoordinationStore(Settings settings) {
		this.executor = RaftRequestExecutor.open(settings);
	}

	@Override
	@SuppressWarnings("NullAway") // the only value of Void
	public CompletionStage<Void> endSession(String id) {
		return Futures.map(write("close", new RaftCommand.Close(id)), (outcome) -> null);
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		Session.checkTtl(ttl);
		String id = UUID.randomUUID().toString();
		return Futures.map(write("open session", new RaftCommand.Open(id, ttl.toNanos())),
				(outcome) -> session(id, ttl));
	}

	/**
	 * Returns a session that another instance has opened.
	 * @return the session, which may have ended
	 */
	@Override
	public Session session(String id, Duration ttl) {
		return new StoreSession(id, ttl, () -> renew(id));
	}

	@SuppressWarnings("NullAway") // the only value of Void
	private CompletionStage<Void> renew(String id) {
		return Futures.map(write("renew", new RaftCommand.Renew(id)), (outcome) -> null);
	}

	/**
	 * Returns the remaining time of a session unless it is renewed.
	 * @return the time; {@code null} if it has ended
	 */
	@Override
	public CompletionStage<@Nullable Duration> timeToLive(String id) {
		// a read lets time pass first
		return this.executor.read((state) -> {
			Long nanos = state.remainingNanos(id);
			return (nanos != null) ? Duration.ofNanos(nanos) : null;
		});
	}

	@Override
	public CompletionStage<@Nullable Entry> get(String key) {
		Keys.check(key);
		return this.executor.read((state) -> state.get(key));
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		Keys.check(prefix);
		return this.executor.read((state) -> state.list(prefix));
	}

	/**
	 * Reads all keys below a prefix from this member's replica, without a request to the
	 * others. This never blocks and needs no majority, but the result may be stale.
	 * @return the entries and the revision of this replica
	 */
	@Override
	public Snapshot listStale(String prefix) {
		Keys.check(prefix);
		return this.executor.replica().read((state) -> state.list(prefix));
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return Futures.map(this.executor.commit(transaction),
				(outcome) -> new CommitResult(requireAccepted(outcome).kind() == CommandResult.Kind.APPLIED,
						outcome.revision()));
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		return this.executor.watch(prefix, afterRevision, listener);
	}

	/**
	 * Adds a member to the group, which must be running and waiting for it. A member that
	 * starts with another member's address in its peers does so itself.
	 * @param member the new member, as {@code host:port} or {@code id@host:port}
	 */
	@Override
	public CompletionStage<Void> add(String member) {
		return this.executor.group().add(MemberAddress.of("member", member));
	}

	/**
	 * Removes a member from the group; has no effect if it is not a member. It can join
	 * again after a restart.
	 * @return completes when it can no longer vote
	 */
	@Override
	public CompletionStage<Void> remove(String id) {
		return this.executor.group().remove(id);
	}

	@Override
	public String memberId() {
		return this.executor.self().id();
	}

	/**
	 * Returns the members of the group as this member sees it.
	 * @return its members, as {@code host:port} or {@code id@host:port}; empty until this
	 * member belongs to a group
	 */
	@Override
	public List<String> members() {
		return this.executor.group().members().stream().map(MemberAddress::toString).sorted().toList();
	}

	/**
	 * Returns the leader of the group, as far as this member knows.
	 * @return its id, or {@code null}
	 */
	@Override
	public @Nullable String leader() {
		var leader = this.executor.leader();
		return (leader != null) ? leader.toString() : null;
	}

	void snapshot() throws IOException {
		this.executor.group().snapshot();
	}

	CompletionStage<CommandResult> write(String name, RaftCommand command) {
		return Futures.map(this.executor.write(name, command), this::requireAccepted);
	}

	private CommandResult requireAccepted(CommandResult outcome) {
		if (outcome.kind() == CommandResult.Kind.SESSION_LOST) {
			throw new SessionLostException(outcome.text());
		}
		if (outcome.kind() == CommandResult.Kind.REFUSED) {
			throw new CoordinationException(this.executor + " refused a request: " + outcome.text());
		}
		return outcome;
	}

	@Override
	public void close() {
		this.executor.close();
	}

	@Override
	public String toString() {
		return this.executor.toString();
	}

	/** Thrown when the data directory or the address of a member cannot be used. */
	@SuppressWarnings("serial")
	public static final class RefusedException extends CoordinationException {

		RefusedException(String message, @Nullable Throwable cause) {
			super(message, cause);
		}

	}

	/** Keys and trust for mutual TLS between members. */
	public record Tls(KeyManager keyManager, TrustManager trustManager) {

	}

	/**
	 * Settings of a group member.
	 *
	 * @param self this member: {@code host:port} on which it listens and others reach it,
	 * or {@code id@host:port}
	 * @param peers the members that found the group, in the same form, including this
	 * one; or, to join an existing group, some of its members
	 * @param dataDir the data directory of this member, for it alone
	 * @param tls keys and trust, or {@code null} for no TLS
	 * @param insecure whether members on other hosts may connect without TLS
	 * @param requestTimeout the timeout of one request; should be shorter than the
	 * interval of session renewals
	 * @param electionTimeout the minimum time without a leader after which a member
	 * starts an election; the maximum is twice that
	 */
	public record Settings(String self, List<String> peers, Path dataDir, @Nullable Tls tls, boolean insecure,
			Duration requestTimeout, Duration electionTimeout) {

		public Settings {
			peers = List.copyOf(peers);
			Assert.isTrue(!peers.isEmpty(), "'peers' of raft must not be empty");
			List<MemberAddress> all = new ArrayList<>(MemberAddress.all("peers", peers));
			all.add(MemberAddress.of("address", self));
			for (MemberAddress member : all) {
				if (tls == null && !insecure && !member.isLoopback()) {
					throw new IllegalArgumentException("member '" + member
							+ "' of raft is on another host, which requires TLS: set an SSL bundle, "
							+ "or set 'insecure' to true if the network is trusted");
				}
			}
		}

		MemberAddress member() {
			return MemberAddress.of("address", this.self);
		}

		List<MemberAddress> members() {
			return MemberAddress.all("peers", this.peers);
		}

	}

}
