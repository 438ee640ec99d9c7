package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.coordination.session.StoreCache;
import dev.sm.internal.ownership.runtime.ShardLookup;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of the application's instances, which finds the peer that owns a shard.
 * It opens the port for calls, keeps this instance's {@link PeerRegistration} in the
 * coordination store, and watches those of the others. Registrations say both where an
 * owner is, and who may call. It also probes the others, reports to the
 * {@link ShardingRuntime} which of them it cannot reach, and ends the sessions of those
 * that crash. Thread-safe.
 */
public final class PeerDirectory implements AutoCloseable {

	/**
	 * How long a peer has to answer a ping after its {@linkplain Lifelines lifeline} was
	 * closed. Without an answer, it counts as crashed.
	 */
	public static final Duration CRASH_CONFIRMATION_TIMEOUT = Duration.ofMillis(250);

	/**
	 * The feature of an instance that never owns shards, so that nobody needs to call it.
	 */
	public static final String NO_SHARDS = "no-shards";

	private static final Logger logger = LoggerFactory.getLogger(PeerDirectory.class);

	private static final Duration REGISTRATION_CHECK_INTERVAL = Duration.ofMillis(100);

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	/**
	 * How long busy connections to a peer stay open after its registration has gone. An
	 * instance that is shutting down may still answer the calls on them.
	 */
	private static final Duration CLOSE_GRACE_PERIOD = Duration.ofSeconds(1);

	/** The suffix of the store's key that tells all instances that a peer has crashed. */
	private static final String CRASH_SUFFIX = ".crashed";

	/**
	 * How long the key that announces a crash stays in the store. It must outlast the
	 * lease of a job's run, because it tells the next owner not to wait for that lease.
	 */
	private static final Duration CRASH_RETENTION = Duration.ofMinutes(2);

	private final ShardingRuntime runtime;

	private final ShardLookup shards;

	private final Settings settings;

	private final Peer self;

	private final TlsIdentity identity = TlsIdentity.generate();

	private final EventLoop loop = new EventLoop("sm-peers");

	/** The store's key below which all instances of the application register. */
	private final String prefix;

	private final StoreCache registrations;

	private final CallServer server;

	/** The other instances, by their registrations. Only the loop uses it. */
	private final Map<PeerRegistration, RemotePeer> peers = new HashMap<>();

	private final ReachabilityStateMachine reachability = new ReachabilityStateMachine();

	private final CrashDetector crashDetector;

	private final ExecutorService threads;

	/** The sessions of the peers that the log has named as unreachable. */
	private final Set<String> loggedAsUnreachable = new HashSet<>();

	/** All registered instances, including this one, by their session ids. */
	private volatile Map<String, Peer> bySession = Map.of();

	/** The fingerprints of the other instances' keys. Only these may call this one. */
	private volatile Set<String> fingerprints = Set.of();

	private PeerDirectory(ShardingRuntime runtime, Settings settings, Peer self, ExecutorService threads) {
		this.runtime = runtime;
		this.shards = new ShardLookup(runtime);
		this.settings = settings;
		this.self = new LocalPeer(self);
		this.threads = threads;
		this.crashDetector = new CrashDetector(this.loop, threads, this::onCrash);
		this.prefix = prefix(runtime, settings.service());
		this.registrations = new StoreCache(runtime.store(), this.prefix, this.loop,
				(task) -> this.loop.later(RETRY_DELAY.toNanos(), task), this::onRegistrationsChanged);
		this.server = new CallServer(settings.bindAddress(), settings.port(), this.identity,
				(fingerprint) -> this.fingerprints.contains(fingerprint), self, threads);
	}

	/**
	 * Opens the port, and registers this instance as soon as it has a session.
	 * @param self runs the calls that arrive
	 */
	public static PeerDirectory join(ShardingRuntime runtime, Settings settings, Peer self, ExecutorService threads) {
		PeerDirectory directory = new PeerDirectory(runtime, settings, self, threads);
		directory.server.start();
		directory.loop.execute(directory.registrations::read);
		directory.loop.execute(directory::keepRegistered);
		directory.loop.execute(directory::tick);
		logger.info("This instance listens for other instances on port {}, and is registered as {}",
				directory.server.port(), directory.registration(""));
		return directory;
	}

	private static String prefix(ShardingRuntime runtime, String service) {
		return Keys.child(Keys.child(runtime.prefix(), service), "peers");
	}

	/**
	 * Reads from the store which instances have a feature. This needs neither a port nor
	 * a session, so it works while the application is still starting.
	 * @return their names by their {@linkplain Instance#id() ids}
	 */
	public static CompletionStage<Map<String, String>> readInstances(ShardingRuntime runtime, String service,
			String feature) {
		return Futures.send(() -> runtime.store().list(prefix(runtime, service))).thenApply((snapshot) -> {
			Map<String, String> names = new HashMap<>();
			for (Entry entry : snapshot.entries()) {
				PeerRegistration registration = PeerRegistration.decode(entry.value());
				if (registration != null && !entry.key().endsWith(CRASH_SUFFIX)
						&& registration.features().contains(feature)) {
					names.put(registration.fingerprint(), registration.participant());
				}
			}
			return names;
		});
	}

	private PeerRegistration registration(String session) {
		return new PeerRegistration(session, this.runtime.participantId(), this.identity.fingerprint(),
				this.settings.advertisedHosts(),
				Objects.requireNonNullElse(this.settings.advertisedPort(), this.server.port()),
				this.settings.features());
	}

	/**
	 * Writes this instance's registration whenever the store has none for its current
	 * session, and schedules itself again. So it covers new sessions and failed writes.
	 */
	private void keepRegistered() {
		MembershipStatus status = this.runtime.status();
		String session = status.sessionId();
		if (!status.valid() || session == null || this.bySession.containsKey(session)) {
			this.loop.later(REGISTRATION_CHECK_INTERVAL.toNanos(), this::keepRegistered);
			return;
		}
		Transaction put = Transaction.builder().put(key(session), registration(session).encode(), session).build();
		Futures.send(() -> this.runtime.store().commit(put))
			.whenComplete((result, failure) -> this.loop.later(RETRY_DELAY.toNanos(), this::keepRegistered));
	}

	private String key(String session) {
		// hash the session id, because it may have characters that a key must not have
		return Keys.child(this.prefix, UUID.nameUUIDFromBytes(session.getBytes(StandardCharsets.UTF_8)).toString());
	}

	/**
	 * Returns this instance's session id, or {@code null} unless the session is valid and
	 * its registration is in the store. Until then, the others refuse this instance.
	 */
	private @Nullable String registeredSession() {
		MembershipStatus status = this.runtime.status();
		String session = status.sessionId();
		return (status.valid() && session != null && this.bySession.containsKey(session)) ? session : null;
	}

	private void tick() {
		this.loop.later(ReachabilityStateMachine.INTERVAL.toNanos(), this::tick);
		this.server.lifelines.sendHeartbeats();
		probeAll();
	}

	private void probeAll() {
		String session = registeredSession();
		Map<String, RemotePeer> others = new HashMap<>();
		this.peers.forEach((registration, peer) -> others.put(registration.session(), peer));
		Set<String> watched = (session != null) ? this.crashDetector.chooseWatched(session, others) : Set.of();
		// Without keyed methods there are no calls, so probe only the peers that are
		// watched for crashes. Their lifelines are opened after a successful probe.
		Set<String> probed = this.settings.keyedServices().isEmpty() ? watched : others.keySet();
		this.loggedAsUnreachable.retainAll(others.keySet());
		for (String due : this.reachability.tick(session, probed, this.loop.nowNanos())) {
			RemotePeer peer = Objects.requireNonNull(others.get(due));
			this.threads.execute(() -> {
				Exception failure = peer.probe();
				this.loop.execute(() -> onProbeResult(due, peer, failure));
			});
		}
		reportUnreachable();
	}

	private void onProbeResult(String session, RemotePeer peer, @Nullable Exception failure) {
		this.reachability.probed(session, failure == null, this.runtime.isEvacuated(), this.loop.nowNanos());
		if (failure == null) {
			this.crashDetector.onProbeAnswered(peer);
		}
		boolean unreachable = this.reachability.unreachable().contains(session);
		// go on only if the verdict has changed, so that each change is logged once
		if (!(unreachable ? this.loggedAsUnreachable.add(session) : this.loggedAsUnreachable.remove(session))) {
			return;
		}
		String reason = hasSameAddress(peer.registration) ? "this instance has the same address"
				: String.valueOf(failure);
		if (unreachable && !mayOwnShards(peer.registration)) {
			logger.info("This instance cannot reach {} ({}), which owns no shards", peer, reason);
		}
		else if (unreachable && this.settings.keyedServices().isEmpty()) {
			logger.warn("This instance cannot reach {} ({}), which still takes its share of the shards, jobs and "
					+ "messages. If that is no server, such as a laptop, give it 'sm.participant.enabled=false'. "
					+ "Otherwise let this host connect to that port, or close all ports with 'sm.peers.port=-1'", peer,
					reason);
		}
		else if (unreachable) {
			logger.warn("This instance cannot reach {} for calls ({}). If that one is running, let this host "
					+ "connect to that port, or correct its 'sm.peers.address'", peer, reason);
		}
		else if (failure == null) {
			logger.info("This instance can reach {} again", peer);
		}
		reportUnreachable();
	}

	private static boolean mayOwnShards(PeerRegistration peer) {
		return !peer.features().contains(NO_SHARDS);
	}

	/**
	 * Whether a peer advertises the same hosts and port as this instance, so that it
	 * cannot be reached there. That happens to containers behind NAT, and to web servers
	 * that listen on the loopback address.
	 */
	private boolean hasSameAddress(PeerRegistration peer) {
		PeerRegistration own = registration("");
		return own.hosts().equals(peer.hosts()) && own.port() == peer.port();
	}

	private void onCrash(RemotePeer peer) {
		logger.info("The process of {} has ended without a handoff. Its shards are being reassigned", peer);
		endSession(peer.registration);
		Transaction delete = Transaction.builder().delete(key(peer.registration.session()) + CRASH_SUFFIX).build();
		this.loop.later(CRASH_RETENTION.toNanos(), () -> Futures.send(() -> this.runtime.store().commit(delete)));
	}

	/**
	 * Announces a crash in the store, since only a few instances watch each peer. Then it
	 * ends the peer's session, so that its shards move before the session would expire.
	 * It tries again for as long as both that peer and this instance are registered.
	 */
	private void endSession(PeerRegistration peer) {
		String own = registeredSession();
		if (!this.peers.containsKey(peer) || own == null) {
			return;
		}
		CoordinationStore store = this.runtime.store();
		Transaction put = Transaction.builder().put(key(peer.session()) + CRASH_SUFFIX, peer.encode(), own).build();
		// Guarantee O3: without ending the session, the crashed process would keep its
		// shards until the session expires.
		Futures.send(() -> store.commit(put).thenCompose((stored) -> store.endSession(peer.session())))
			.whenComplete((result, failure) -> this.loop.later(RETRY_DELAY.toNanos(), () -> endSession(peer)));
	}

	/**
	 * Tells the runtime which possible owners this instance cannot reach, and marks the
	 * peers to which calls are to fail immediately.
	 */
	private void reportUnreachable() {
		Set<String> sessions = this.reachability.unreachable();
		Map<String, String> unreachable = new TreeMap<>();
		this.peers.keySet()
			.stream()
			.filter((peer) -> sessions.contains(peer.session()) && mayOwnShards(peer))
			.forEach((peer) -> unreachable.put(peer.session(), peer.toString()));
		// Only services with keyed methods move shards away from such a peer. The others
		// must keep working on platforms that allow no connections between instances.
		// Guarantee R5: without this report, an owner that still has its session but
		// cannot be called would keep its shards.
		this.runtime.reportUnreachable(this.settings.keyedServices(), unreachable);
		// For one session TTL, calls wait for an unreachable owner, because its session
		// may expire or it may give up its shards. After that they fail immediately. If
		// this instance is the evacuated one, the owner will stay, so they do not wait at
		// all.
		Duration wait = this.runtime.isEvacuated() ? Duration.ZERO : this.settings.sessionTtl();
		this.peers.forEach((registration, peer) -> peer.setKnownUnreachable(
				this.reachability.isUnreachableFor(registration.session(), wait, this.loop.nowNanos())));
	}

	/** Updates the peers and the known crashes from the entries in the store. */
	private void onRegistrationsChanged(StoreCache cache) {
		Map<PeerRegistration, RemotePeer> gone = new HashMap<>(this.peers);
		Map<String, Peer> bySession = new HashMap<>();
		Map<String, String> crashes = new HashMap<>();
		for (Entry entry : cache.below(this.prefix)) {
			PeerRegistration registration = PeerRegistration.decode(entry.value());
			if (registration != null && entry.key().endsWith(CRASH_SUFFIX)) {
				crashes.put(registration.session(), registration.participant());
				Optional.ofNullable(this.peers.get(registration)).ifPresent(RemotePeer::markCrashed);
			}
			else if (registration != null) {
				gone.remove(registration);
				bySession.put(registration.session(), getOrCreatePeer(registration));
			}
		}
		gone.forEach((registration, peer) -> {
			this.peers.remove(registration);
			peer.closeIdle();
			this.loop.later(CLOSE_GRACE_PERIOD.toNanos(), peer::closeAll);
		});
		this.settings.crashListener().accept(crashes);
		this.bySession = bySession;
		this.fingerprints = this.peers.keySet().stream().map(PeerRegistration::fingerprint).collect(Collectors.toSet());
		// Probe now instead of at the next tick, so that a new instance is already
		// watched for a crash when it gets its first shard.
		probeAll();
	}

	private Peer getOrCreatePeer(PeerRegistration registration) {
		// The socket's timeout is only a last resort. It is longer than the timeouts of
		// calls and of the polls of streams, so that those apply first.
		Duration replyTimeout = this.settings.timeout().plus(Wire.CONNECT_TIMEOUT);
		return registration.fingerprint().equals(this.identity.fingerprint()) ? this.self : this.peers
			.computeIfAbsent(registration, (same) -> new RemotePeer(same, this.identity, replyTimeout, this.threads));
	}

	/** Returns the instances as last known, without blocking. */
	public Instances instances() {
		// Read the session first, so that the list is at least as new as its
		// registration.
		String session = registeredSession();
		Map<String, Instance> others = new HashMap<>();
		for (Peer peer : this.bySession.values()) {
			if (peer instanceof RemotePeer remote) {
				PeerRegistration other = remote.registration;
				others.put(other.fingerprint(),
						new Instance(other.fingerprint(), other.participant(), other.features(), remote));
			}
		}
		return new Instances(this.identity.fingerprint(), session, others);
	}

	/**
	 * Returns the owner of a shard as last known, without blocking.
	 * @return the same object for the same owner, or {@code null} if there is none now
	 */
	public @Nullable Peer ownerOf(String service, String shardId) {
		if (this.shards.owns(service, shardId)) {
			return this.self;
		}
		String session = this.shards.sessionOfOwner(service, shardId);
		return (session != null) ? this.bySession.get(session) : null;
	}

	@Override
	public void close() {
		this.loop.execute(() -> {
			this.registrations.stop();
			this.peers.values().forEach(RemotePeer::closeAll);
		});
		this.server.close();
		this.loop.close(RETRY_DELAY.toNanos());
	}

	/** This instance as a peer, with the name that messages about calls give it. */
	private static final class LocalPeer implements Peer {

		private final Peer handler;

		LocalPeer(Peer handler) {
			this.handler = handler;
		}

		@Override
		public Connection connect() throws IOException {
			return this.handler.connect();
		}

		@Override
		public String toString() {
			return "this instance";
		}

	}

	/**
	 * Settings of the port, and of this instance's registration.
	 *
	 * @param service the application's own service, whose instances may call each other
	 * @param keyedServices the services that have keyed methods
	 * @param features those of this instance's {@linkplain PortService services}, and
	 * perhaps {@link #NO_SHARDS}
	 * @param bindAddress {@code null} for all addresses
	 * @param port {@code null} for the first free one from 7600
	 * @param advertisedHosts the addresses that the others try
	 * @param advertisedPort {@code null} for the port itself
	 * @param timeout how long a call may take
	 * @param sessionTtl the time after which the shards of a lost host move
	 * @param crashListener gets the ids of the participants that have crashed lately, by
	 * their session ids, and must not block
	 */
	public record Settings(String service, Set<String> keyedServices, Set<String> features,
			@Nullable InetAddress bindAddress, @Nullable Integer port, List<String> advertisedHosts,
			@Nullable Integer advertisedPort, Duration timeout, Duration sessionTtl,
			Consumer<Map<String, String>> crashListener) {
	}

}
