package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import dev.sm.fixture.TcpProxyFixture;
import dev.sm.internal.concurrent.EventLoop;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/** What must not look like the end of a process. {@link CrashTests} has real ends. */
@Timeout(120)
class LifelineTests {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final TlsIdentity holder = TlsIdentity.generate();

	private final TlsIdentity watcher = TlsIdentity.generate();

	private final CallServer server = new CallServer(LOOPBACK, 0, this.holder, (fingerprint) -> true, () -> {
		throw new IOException("takes no calls");
	}, this.threads);

	LifelineTests() {
		this.server.start();
	}

	@AfterEach
	void stop() {
		this.server.close();
		this.threads.shutdownNow();
	}

	@Test
	void aPortThatClosesInALivingProcessProvesNothing() {
		RemotePeer peer = peer("holder", this.server.port());
		assertThatIOException().isThrownBy(() -> peer.awaitProcessExit(() -> {
			this.server.close();
			return true;
		}));
	}

	@Test
	void aLifelineOutlastsHeartbeatsAndGarbageCollections() {
		AtomicInteger heartbeats = new AtomicInteger();
		RemotePeer peer = peer("holder", this.server.port());
		assertThatIOException().isThrownBy(() -> peer.awaitProcessExit(() -> {
			System.gc();
			this.server.lifelines.sendHeartbeats();
			return heartbeats.incrementAndGet() < 3;
		}));
		assertThat(heartbeats).hasValue(3);
	}

	@Test
	void noLifelineLeadsThroughAProxy() throws IOException {
		try (TcpProxyFixture proxy = TcpProxyFixture.start(this.server.port())) {
			assertThat(peer("holder", proxy.port()).awaitProcessExit(() -> true)).isFalse();
		}
	}

	@Test
	void eachInstanceWatchesThreeOthersAndIsWatchedByThree() {
		List<String> sessions = IntStream.range(0, 10).mapToObj((i) -> UUID.randomUUID().toString()).toList();
		Map<String, Integer> watchers = new HashMap<>();
		try (EventLoop loop = new EventLoop("test")) {
			for (String own : sessions) {
				Map<String, RemotePeer> others = new HashMap<>();
				sessions.forEach((session) -> others.put(session, peer(session, 1)));
				others.remove(own);
				Set<String> chosen = new CrashDetector(loop, this.threads, (peer) -> {
				}).chooseWatched(own, others);
				assertThat(chosen).hasSize(3);
				chosen.forEach((session) -> watchers.merge(session, 1, Integer::sum));
			}
		}
		assertThat(watchers.values()).hasSize(10).containsOnly(3);
	}

	private RemotePeer peer(String session, int port) {
		return new RemotePeer(new PeerRegistration(session, "b", this.holder.fingerprint(),
				List.of(LOOPBACK.getHostAddress()), port, Set.of()), this.watcher, Duration.ofMinutes(1), this.threads);
	}

}
