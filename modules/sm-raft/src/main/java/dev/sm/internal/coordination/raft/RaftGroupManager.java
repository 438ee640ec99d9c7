package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.coordination.CoordinationException;
import dev.sm.internal.concurrent.Threads;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.function.CheckedConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manager of the Ratis server: it founds or joins the group, restarts a failed server,
 * and takes snapshots. One thread runs all blocking operations. Thread-safe.
 */
final class RaftGroupManager {

	private static final Logger logger = LoggerFactory.getLogger(RaftGroupManager.class);

	private static final Duration MAINTENANCE_INTERVAL = Duration.ofMillis(200);

	/** The size of the log after which a snapshot is taken. */
	private static final long BYTES_PER_SNAPSHOT = 64L * 1024 * 1024;

	private static final Duration GROUP_CALL_TIMEOUT = Duration.ofSeconds(5);

	/** The delay between attempts to restart the server, or to join the group. */
	private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

	/** How long a listed member waits for a leader before it asks to be added. */
	private static final Duration ELECTION_GRACE = Duration.ofSeconds(10);

	private final RaftCoordinationStore.Settings settings;

	private final MemberAddress self;

	private final LocalReplica replica;

	private final ScheduledExecutorService worker;

	private final ClientId clientId = ClientId.randomId();

	private final AtomicLong callIds = new AtomicLong();

	private final DataDirectory directory;

	private final MemberServer server;

	private final RaftRequests requests;

	private final GroupCalls groupCalls;

	private volatile String formation = "it has not contacted the other members yet";

	private volatile boolean member;

	private long reopenAtNanos;

	private long askAtNanos;

	private volatile boolean closed;

	/** Locks the data directory, but starts no thread and opens no connection. */
	RaftGroupManager(RaftCoordinationStore.Settings settings, LocalReplica replica, String threadName) {
		disableRatisExit();
		this.settings = settings;
		this.self = settings.member();
		this.replica = replica;
		this.server = new MemberServer(settings, replica);
		this.worker = Threads.scheduler(threadName);
		this.requests = newRequests(settings.requestTimeout());
		this.groupCalls = new GroupCalls(newRequests(GROUP_CALL_TIMEOUT));
		// last, because nobody would release the lock if a later step failed
		this.directory = DataDirectory.open(settings.dataDir(), this.self, settings.members());
	}

	/** Binds the address, and starts. */
	void start() {
		checkAddress();
		try {
			openServer();
		}
		catch (IOException | RuntimeException ex) {
			throw new RaftCoordinationStore.RefusedException(
					"raft member " + this.self + " could not be started: " + RaftCall.explain(ex), ex);
		}
		this.worker.scheduleWithFixedDelay(this::maintain, 0, MAINTENANCE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
	}

	private RaftRequests newRequests(Duration timeout) {
		return new RaftRequests(RatisSettings.rpc(this.settings, this.clientId, timeout), this.clientId, this.callIds);
	}

	/**
	 * Prevents Ratis from ending the process when an address is in use or any thread of
	 * the application throws. As a standalone server, it does that.
	 */
	private static void disableRatisExit() {
		Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
		ExitUtils.disableSystemExit();
		// the call above has installed a handler that ends the process
		ExitUtils.setTerminateOnUncaughtException(false);
		Thread.setDefaultUncaughtExceptionHandler(before);
	}

	/** Checks that the address is free, because Ratis would end the process otherwise. */
	private void checkAddress() {
		InetAddress host = this.self.isLoopback() ? InetAddress.getLoopbackAddress() : null;
		try (ServerSocket socket = new ServerSocket()) {
			socket.setReuseAddress(true);
			socket.bind(new InetSocketAddress(host, this.self.port()));
		}
		catch (IOException ex) {
			throw new RaftCoordinationStore.RefusedException(
					"raft member " + this.self + " cannot listen on port " + this.self.port() + ": " + ex.getMessage(),
					ex);
		}
	}

	private void maintain() {
		try {
			if (this.server.detectFailure()) {
				reopen();
			}
			else if (this.server.group() == null) {
				form();
			}
			else if (!this.member) {
				join();
			}
			else if (this.replica.claimSnapshotIfDue(BYTES_PER_SNAPSHOT)) {
				snapshot();
			}
			this.replica.forgetDone();
		}
		catch (IOException | RuntimeException ex) {
			this.formation = RaftCall.explain(ex);
			logger.debug("Raft member {} could not join its group. Retrying", this.self, ex);
		}
	}

	private void reopen() {
		long nowNanos = System.nanoTime();
		if (nowNanos - this.reopenAtNanos < 0) {
			return;
		}
		this.reopenAtNanos = nowNanos + RETRY_DELAY.toNanos();
		this.server.close();
		if (this.closed) {
			return;
		}
		try {
			openServer();
			logger.info("Raft member {} has recovered", this.self);
		}
		catch (IOException | RuntimeException ex) {
			this.server.recordOpenFailure(ex);
			logger.debug("Could not start Raft member {}", this.self, ex);
		}
	}

	/**
	 * Opens the server. A member that has lost its vote record must not vote, like one
	 * that has lost its disk.
	 */
	private void openServer() throws IOException {
		if (this.settings.members().size() > 1 && this.directory.hasLostItsVote()) {
			logger.warn("Raft member {} lost its vote record. It is rejoining the group", this.self);
			this.directory.forget();
			this.member = false;
			this.askAtNanos = 0;
		}
		this.server.open(this.directory);
	}

	private void form() throws IOException {
		Map<String, Formation.MemberStatus> statuses = new HashMap<>();
		for (MemberAddress other : this.settings.members()) {
			if (!other.id().equals(this.self.id())) {
				Formation.MemberStatus status = this.groupCalls.ask(other.peer());
				if (status != null) {
					statuses.put(other.id(), status);
				}
			}
		}
		Formation.Decision decision = Formation.decide(this.self, this.settings.members(), statuses);
		switch (decision.action()) {
			case WAIT -> this.formation = decision.reason();
			case FOUND -> begin(new DataDirectory.Membership(decision.requiredGroup(), true, this.settings.members()));
			case JOIN -> {
				RaftGroupId id = RaftGroupId.valueOf(decision.requiredGroup());
				List<MemberAddress> members = this.groupCalls.remove(id, known(), this.self.id());
				begin(new DataDirectory.Membership(decision.requiredGroup(), false, members));
			}

		}
	}

	private void begin(DataDirectory.Membership membership) throws IOException {
		this.directory.join(membership, this.self);
		RaftGroup group = MemberServer.group(membership);
		RaftClientReply reply = this.server.required()
			.groupManagement(GroupManagementRequest.newAdd(this.clientId, this.self.peer().getId(),
					this.callIds.incrementAndGet(), group, false));
		if (!reply.isSuccess()) {
			IOException problem = new IOException("the group cannot be bootstrapped", reply.getException());
			this.server.failed(problem);
			throw problem;
		}
		this.server.setGroup(group.getGroupId());
		logger.info("Raft member {} {} group {}", this.self, membership.founder() ? "is creating" : "is joining",
				membership.group());
	}

	/**
	 * Joins the group, which is done when the others have added this member and a leader
	 * has contacted it.
	 */
	private void join() throws IOException {
		RaftServer.Division division = division();
		RaftGroupId id = this.server.group();
		if (division == null || id == null) {
			return;
		}
		boolean listed = division.getRaftConf().getPeer(this.self.peer().getId()) != null;
		if (listed && division.getInfo().getLeaderId() != null) {
			this.member = true;
			logger.info("Raft member {} is in group {} of {}", this.self, id.getUuid(), members());
			return;
		}
		this.formation = "no leader of its group has responded yet";
		long nowNanos = System.nanoTime();
		if (this.askAtNanos == 0) {
			// a founder need not ask, and no member may ask during an election
			this.askAtNanos = nowNanos + (listed ? ELECTION_GRACE.toNanos() : 0);
		}
		if (nowNanos - this.askAtNanos >= 0) {
			this.askAtNanos = nowNanos + RETRY_DELAY.toNanos();
			this.groupCalls.add(id, known(), this.self);
		}
	}

	void snapshot() throws IOException {
		this.server.required()
			.snapshotManagementAsync(SnapshotManagementRequest.newCreate(this.clientId, this.self.peer().getId(),
					groupId(), this.callIds.incrementAndGet(), 60_000, 1));
	}

	CompletableFuture<Void> add(MemberAddress added) {
		return change((id) -> this.groupCalls.add(id, known(), added));
	}

	CompletableFuture<Void> remove(String removed) {
		return change((id) -> this.groupCalls.remove(id, known(), removed));
	}

	@SuppressWarnings("NullAway") // the only value of Void
	private CompletableFuture<Void> change(CheckedConsumer<RaftGroupId, IOException> change) {
		CompletableFuture<Void> result = new CompletableFuture<>();
		try {
			this.worker.execute(() -> {
				try {
					change.accept(groupId());
					result.complete(null);
				}
				catch (IOException | RuntimeException ex) {
					result.completeExceptionally(new CoordinationException(
							"raft member " + this.self + " could not change its group: " + RaftCall.explain(ex), ex));
				}
			});
		}
		catch (RejectedExecutionException ex) {
			result.completeExceptionally(new CoordinationException("raft member " + this.self + " is closed", ex));
		}
		return result;
	}

	CompletableFuture<RaftClientReply> submit(RaftPeerId target, Message content) throws IOException {
		return this.server.required().submitClientRequestAsync(this.requests.of(groupId(), target, content));
	}

	RaftClientReply send(RaftPeerId target, Message content) throws IOException {
		RaftServer.Division division = division();
		RaftPeer peer = (division != null) ? division.getRaftConf().getPeer(target) : null;
		if (peer == null) {
			throw new IOException("there is no member '" + target + "'");
		}
		return this.requests.send(groupId(), peer, content);
	}

	private RaftGroupId groupId() throws IOException {
		RaftGroupId id = this.server.group();
		if (id == null) {
			throw new IOException("it belongs to no group yet: " + this.formation);
		}
		return id;
	}

	RaftServer.@Nullable Division division() {
		return this.server.division();
	}

	@Nullable String unavailableReason() {
		String broken = this.server.failure();
		if (broken != null) {
			return broken;
		}
		return (this.server.group() == null) ? "it belongs to no group yet: " + this.formation : null;
	}

	List<MemberAddress> members() {
		RaftServer.Division division = division();
		return (division != null) ? division.getRaftConf().getCurrentPeers().stream().map(MemberAddress::of).toList()
				: List.of();
	}

	private List<RaftPeer> known() {
		List<MemberAddress> all = new ArrayList<>(members());
		all.addAll(this.settings.members());
		all.addAll(this.directory.peers());
		return all.stream().map(MemberAddress::peer).distinct().toList();
	}

	void close() {
		this.closed = true;
		this.worker.shutdownNow();
		IOUtils.cleanup(logger, this.requests, this.groupCalls);
		// its pending operations end with the connections
		if (!Threads.awaitTermination(this.worker, Duration.ofSeconds(5))) {
			logger.warn("Raft member {} did not stop in time", this.self);
		}
		this.server.close();
		this.directory.close();
	}

}
