package dev.sm.internal.call.network;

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
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.call.Owners;
import dev.sm.internal.call.Peer;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.coordination.session.StoreCache;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This instance among the others of its application. It opens the port, keeps its
 * {@link PeerRegistration} in the store, and follows those of the others. These say both
 * where an owner is, and who may call. It also probes the others, tells ownership which
 * of them it cannot reach, and ends the sessions of those that crash. Thread-safe.
 */
public final class Network implements Owners {

	/** How long an instance whose lifeline has ended may take to show that it lives. */
	public static final Duration CRASH_CONFIRMATION = Duration.ofMillis(250);

	private static final Logger logger = LoggerFactory.getLogger(Network.class);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	/** How long an instance that has left may still answer. One that stops does. */
	private static final Duration LAST_ANSWERS = Duration.ofSeconds(1);

	/** Ends the key under which a watcher tells all instances of a crash. */
	private static final String CRASHED = ".crashed";

	/** How long that key stays: longer than the lease of a job's run, which it ends. */
	private static final Duration CRASH_RETENTION = Duration.ofMinutes(2);

	private final ShardingRuntime runtime;

	private final Settings settings;

	private final Peer self;

	private final Identity identity = Identity.generate();

	private final EventLoop loop = new EventLoop("sm-peers");

	private final String prefix;

	private final StoreCache registrations;

	private final CallServer server;

	/** The other instances, by their registrations. Only the loop uses it. */
	private final Map<PeerRegistration, RemotePeer> peers = new HashMap<>();

	private final ReachabilityStateMachine reachability = new ReachabilityStateMachine();

	private final CrashDetector crashDetector;

	private final ExecutorService threads;

	/** The sessions of the peers that the log has named as unreachable. */
	private final Set<String> logged = new HashSet<>();

	private volatile Map<String, Peer> bySession = Map.of();

	private volatile Set<String> fingerprints = Set.of();

	private Network(ShardingRuntime runtime, Settings settings, Peer self, ExecutorService threads) {
		this.runtime = runtime;
		this.settings = settings;
		this.self = self;
		this.threads = threads;
		this.crashDetector = new CrashDetector(this.loop, threads, this::crashed);
		this.prefix = Keys.child(Keys.child(runtime.prefix(), settings.service()), "peers");
		this.registrations = new StoreCache(runtime.store(), this.prefix, this.loop,
				(task) -> this.loop.later(RETRY_DELAY.toNanos(), task), this::changed);
		this.server = new CallServer(settings.bindAddress(), settings.port(), this.identity,
				(fingerprint) -> this.fingerprints.contains(fingerprint), self, threads);
	}

	/**
	 * Opens the port, and registers this instance as soon as it has a session.
	 * @param self runs the calls that arrive
	 */
	public static Network join(ShardingRuntime runtime, Settings settings, Peer self, ExecutorService threads) {
		Network network = new Network(runtime, settings, self, threads);
		network.server.start();
		network.loop.execute(network.registrations::read);
		network.loop.execute(network::keepRegistered);
		network.loop.execute(network::tick);
		logger.info("This instance listens for the others on port {}. They know it as {}", network.server.port(),
				network.registration(""));
		return network;
	}

	private PeerRegistration registration(String session) {
		return new PeerRegistration(session, this.runtime.participantId(), this.identity.fingerprint(),
				this.settings.advertisedHosts(),
				Objects.requireNonNullElse(this.settings.advertisedPort(), this.server.port()));
	}

	/** Each new session needs a new registration, and a write may fail. */
	private void keepRegistered() {
		MembershipStatus status = this.runtime.status();
		String session = status.sessionId();
		if (!status.valid() || session == null || this.bySession.containsKey(session)) {
			this.loop.later(CHECK_INTERVAL.toNanos(), this::keepRegistered);
			return;
		}
		Transaction put = Transaction.builder().put(key(session), registration(session).encode(), session).build();
		Futures.send(() -> this.runtime.store().commit(put))
			.whenComplete((result, failure) -> this.loop.later(RETRY_DELAY.toNanos(), this::keepRegistered));
	}

	private String key(String session) {
		// the id of a session need not be a valid part of a key
		return Keys.child(this.prefix, UUID.nameUUIDFromBytes(session.getBytes(StandardCharsets.UTF_8)).toString());
	}

	/** Returns the session of this instance, if the others can know it. */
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
		Set<String> watched = (session != null) ? this.crashDetector.choose(session, others) : Set.of();
		// without keyed methods, only a lifeline needs a connection
		Set<String> probed = this.settings.called().isEmpty() ? watched : others.keySet();
		this.logged.retainAll(others.keySet());
		for (String due : this.reachability.tick(session, probed, this.loop.now())) {
			RemotePeer peer = Objects.requireNonNull(others.get(due));
			this.threads.execute(() -> {
				Exception failure = peer.probe();
				this.loop.execute(() -> probed(due, peer, failure));
			});
		}
		report();
	}

	private void probed(String session, RemotePeer peer, @Nullable Exception failure) {
		this.reachability.probed(session, failure == null, this.runtime.isRelieved(), this.loop.now());
		if (failure == null) {
			this.crashDetector.answered(peer);
		}
		boolean unreachable = this.reachability.unreachable().contains(session);
		if (!(unreachable ? this.logged.add(session) : this.logged.remove(session))) {
			return;
		}
		String reason = hasOwnAddress(peer.registration) ? "this instance has the same address"
				: String.valueOf(failure);
		if (unreachable && this.settings.called().isEmpty()) {
			logger.info("This instance cannot reach {} ({}). So a crash of that one is noticed only when its "
					+ "session expires", peer, reason);
		}
		else if (unreachable) {
			logger.warn("This instance cannot reach {} for calls ({}). If that one is running, let this host "
					+ "connect to that port, or correct its 'sm.calls.address'", peer, reason);
		}
		else if (failure == null) {
			logger.info("This instance reaches {} again", peer);
		}
		report();
	}

	/**
	 * True of containers behind NAT, and of web servers that listen on the loopback
	 * address.
	 */
	private boolean hasOwnAddress(PeerRegistration peer) {
		PeerRegistration own = registration("");
		return own.hosts().equals(peer.hosts()) && own.port() == peer.port();
	}

	private void crashed(RemotePeer peer) {
		logger.info("The process of {} has ended without a handoff. Its shards move now", peer);
		endSession(peer.registration);
		Transaction delete = Transaction.builder().delete(key(peer.registration.session()) + CRASHED).build();
		this.loop.later(CRASH_RETENTION.toNanos(), () -> Futures.send(() -> this.runtime.store().commit(delete)));
	}

	/**
	 * Tells all instances of a crash, since not all watch the victim, and then ends its
	 * session. Tries again for as long as the victim is registered.
	 */
	private void endSession(PeerRegistration victim) {
		String own = registeredSession();
		if (!this.peers.containsKey(victim) || own == null) {
			return;
		}
		CoordinationStore store = this.runtime.store();
		Transaction notice = Transaction.builder().put(key(victim.session()) + CRASHED, victim.encode(), own).build();
		Futures.send(() -> store.commit(notice).thenCompose((stored) -> store.endSession(victim.session())))
			.whenComplete((result, failure) -> this.loop.later(RETRY_DELAY.toNanos(), () -> endSession(victim)));
	}

	private void report() {
		// an application without keyed methods loses nothing but time after a crash
		Set<String> sessions = this.settings.called().isEmpty() ? Set.of() : this.reachability.unreachable();
		Map<String, String> unreachable = new TreeMap<>();
		this.peers.keySet()
			.stream()
			.filter((peer) -> sessions.contains(peer.session()))
			.forEach((peer) -> unreachable.put(peer.session(), peer.toString()));
		this.runtime.reportUnreachable(this.settings.called(), unreachable);
		// Calls wait for an unreachable owner while its session may expire, or it may
		// give
		// up its shards. Neither is to be expected if this instance has given up its own.
		Duration wait = this.runtime.isRelieved() ? Duration.ZERO : this.settings.sessionTtl();
		this.peers.forEach((registration, peer) -> peer
			.setCutOff(this.reachability.isUnreachableFor(registration.session(), wait, this.loop.now())));
	}

	private void changed(StoreCache cache) {
		Map<PeerRegistration, RemotePeer> gone = new HashMap<>(this.peers);
		Map<String, Peer> bySession = new HashMap<>();
		Map<String, String> crashes = new HashMap<>();
		for (Entry entry : cache.below(this.prefix)) {
			PeerRegistration registration = PeerRegistration.decode(entry.value());
			if (registration != null && entry.key().endsWith(CRASHED)) {
				crashes.put(registration.session(), registration.participant());
				Optional.ofNullable(this.peers.get(registration)).ifPresent(RemotePeer::markCrashed);
			}
			else if (registration != null) {
				gone.remove(registration);
				bySession.put(registration.session(), peer(registration));
			}
		}
		gone.forEach((registration, peer) -> {
			this.peers.remove(registration);
			peer.closeIdle();
			this.loop.later(LAST_ANSWERS.toNanos(), peer::closeAll);
		});
		this.settings.crashes().accept(crashes);
		this.bySession = bySession;
		this.fingerprints = this.peers.keySet().stream().map(PeerRegistration::fingerprint).collect(Collectors.toSet());
		// at once, so that a new instance has its lifelines when it gets its first shard
		probeAll();
	}

	private Peer peer(PeerRegistration registration) {
		// longer than any call or poll, each of which ends by itself
		Duration replyTimeout = this.settings.timeout().plus(Wire.CONNECT_TIMEOUT);
		return registration.fingerprint().equals(this.identity.fingerprint()) ? this.self : this.peers
			.computeIfAbsent(registration, (same) -> new RemotePeer(same, this.identity, replyTimeout, this.threads));
	}

	@Override
	public @Nullable Peer ownerOf(String service, String shardId) {
		if (this.runtime.owns(service, shardId)) {
			return this.self;
		}
		String session = this.runtime.sessionOfOwner(service, shardId);
		return (session != null) ? this.bySession.get(session) : null;
	}

	@Override
	public void checkAwaitable(String service, String shardId) {
		if (this.runtime.hasNoSuccessor(service)) {
			throw new OwnerUnavailableException("this instance stops, and no other one takes over");
		}
		if (!this.runtime.mayHave(service, shardId)) {
			throw new UnknownShardException("The service '" + service + "' has no shard '" + shardId + "'");
		}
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

	/**
	 * Where this instance takes calls.
	 *
	 * @param service the application's own; its instances may call each other
	 * @param called the services that have keyed methods
	 * @param bindAddress {@code null} for all addresses
	 * @param port {@code null} for the first free one from 7600
	 * @param advertisedHosts the addresses that the others try
	 * @param advertisedPort {@code null} for the port itself
	 * @param timeout the longest time of a call
	 * @param sessionTtl the time after which the shards of a lost host move
	 * @param crashes takes the participants whose processes have ended lately, by their
	 * sessions, and must not block
	 */
	public record Settings(String service, Set<String> called, @Nullable InetAddress bindAddress,
			@Nullable Integer port, List<String> advertisedHosts, @Nullable Integer advertisedPort, Duration timeout,
			Duration sessionTtl, Consumer<Map<String, String>> crashes) {
	}

}
