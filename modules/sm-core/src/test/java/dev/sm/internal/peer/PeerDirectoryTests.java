package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardLookup;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

/** One running instance, and others that the test registers in the store by hand. */
@Timeout(60)
class PeerDirectoryTests {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private static final String SERVICE = "shop";

	private static final String REGISTRATIONS = "/sm/shop/peers";

	/** Longer than any test, so that only a detected crash can end a session. */
	private static final Duration SESSION_TTL = Duration.ofMinutes(10);

	private static final Request CALL = new Request("bank.pay(key)", Map.of(), new byte[0]);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final LocalCoordinationStore store = LocalCoordinationStore.shared(UUID.randomUUID().toString());

	private final ShardingRuntime runtime = new ShardingRuntime(this.store, TestSettings.participant("/sm", "a"),
			List.of(TestSettings.service(SERVICE, 1)), this.threads);

	private final Peer self = () -> (request) -> Reply.of(Outcome.RETURNED, "");

	private final Map<String, String> crashes = new ConcurrentHashMap<>();

	private PeerDirectory directory;

	private PeerRegistration own;

	private MortalPeer other;

	private String otherSession;

	@BeforeEach
	void start() throws IOException {
		this.other = new MortalPeer();
		this.otherSession = Futures.join(this.store.openSession(SESSION_TTL)).id();
		this.runtime.register(SERVICE, ShardCallback.NONE);
		this.runtime.start(null);
		this.runtime.awaitReady(SESSION_TTL);
		PeerDirectory.Settings settings = new PeerDirectory.Settings(SERVICE, Set.of(), Set.of(), LOOPBACK, 0,
				List.of(LOOPBACK.getHostAddress()), null, SESSION_TTL, SESSION_TTL, this.crashes::putAll);
		this.directory = PeerDirectory.join(this.runtime, settings, this.self, this.threads);
		await().until(() -> this.directory.instances().session() != null);
		this.own = PeerRegistration.decode(registrations().get(0).value());
	}

	@AfterEach
	void stop() {
		this.directory.close();
		this.runtime.close();
		this.other.close();
		this.store.close();
		this.threads.shutdown();
	}

	@Test
	void instanceMayCallOnlyWhileItIsRegistered() {
		assertThatIOException().isThrownBy(this::callFromOther);
		registerOther();
		await().ignoreExceptions().until(() -> callFromOther() == Outcome.RETURNED);
		Futures.join(this.store.endSession(this.otherSession));
		await().untilAsserted(() -> assertThatIOException().isThrownBy(this::callFromOther));
	}

	@Test
	void registrationEndsWithItsSession() {
		this.runtime.stop(SESSION_TTL);
		await().until(() -> registrations().isEmpty());
	}

	@Test
	void instanceIsItsOwnPeerOnlyForShardsThatItOwns() {
		await().until(() -> new ShardLookup(this.runtime).owns(SERVICE, "0"));
		assertThat(this.directory.ownerOf(SERVICE, "0")).hasToString("this instance");
		assertThat(this.directory.ownerOf(SERVICE, "unassigned")).isNull();
	}

	@Test
	void sessionOfACrashedProcessEndsBeforeItExpires() throws Exception {
		registerOther();
		this.other.awaitLifeline();
		Peer peer = this.directory.instances().others().get(this.other.identity.fingerprint()).peer();
		this.other.crash();
		await().until(() -> this.directory.instances().others().isEmpty());
		assertThat(this.crashes).containsOnlyKeys(this.otherSession);
		assertThat(this.directory.instances().session()).isEqualTo(this.own.session());
		await().untilAsserted(
				() -> assertThatIOException().isThrownBy(peer::connect).withMessage("its process has ended"));
	}

	@Test
	@Tag("full")
	@ExtendWith(OutputCaptureExtension.class)
	void operatorsAreWarnedOfAnUnreachableInstanceOnlyIfItMayOwnShards(CapturedOutput output) {
		registerUnreachable("task", Set.of(PeerDirectory.NO_SHARDS));
		assertThat(awaitLine(output, "cannot reach the instance 'task'")).contains("INFO");
		String laptop = registerUnreachable("laptop", Set.of());
		assertThat(awaitLine(output, "cannot reach the instance 'laptop'")).contains("WARN",
				"sm.participant.enabled=false");
		await().untilAsserted(() -> assertThat(this.runtime.unreachablePeers()).containsOnlyKeys(laptop));
	}

	private static String awaitLine(CapturedOutput output, String text) {
		await().until(() -> output.getAll().contains(text));
		return output.getAll().lines().filter((line) -> line.contains(text)).findFirst().orElseThrow();
	}

	/**
	 * Registers an instance with a port where nobody listens, and returns its session.
	 */
	private String registerUnreachable(String name, Set<String> features) {
		String session = Futures.join(this.store.openSession(SESSION_TTL)).id();
		register(new PeerRegistration(session, name, TlsIdentity.generate().fingerprint(),
				List.of(LOOPBACK.getHostAddress()), 1, features));
		return session;
	}

	private void registerOther() {
		register(this.other.registration(this.otherSession));
	}

	private void register(PeerRegistration peer) {
		String key = REGISTRATIONS + "/" + peer.participant();
		Futures.join(this.store.commit(Transaction.builder().put(key, peer.encode(), peer.session()).build()));
	}

	private List<Entry> registrations() {
		return Futures.join(this.store.list(REGISTRATIONS)).entries();
	}

	private Outcome callFromOther() throws IOException {
		RemotePeer peer = new RemotePeer(this.own, this.other.identity, SESSION_TTL, this.threads);
		try {
			return peer.exchange(CALL).outcome();
		}
		finally {
			peer.closeAll();
		}
	}

}
