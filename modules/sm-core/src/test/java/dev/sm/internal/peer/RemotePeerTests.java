package dev.sm.internal.peer;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.internal.peer.Reply.Outcome;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

/**
 * A call to an instance that has gone must fail before it is sent, or be turned away.
 * Only then does its caller know that it has not run.
 */
@Timeout(60)
class RemotePeerTests {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private static final Request CALL = new Request("bank.pay(key)", Map.of(), new byte[0]);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final TlsIdentity identity = TlsIdentity.generate();

	private volatile Peer.Connection handler = (request) -> Reply.of(Outcome.RETURNED, "");

	private volatile boolean registered = true;

	private final CallServer server = new CallServer(LOOPBACK, 0, this.identity, (fingerprint) -> this.registered,
			() -> this.handler, this.threads);

	private final RemotePeer peer = peer(new PeerRegistration("", "b", this.identity.fingerprint(),
			List.of(LOOPBACK.getHostAddress()), this.server.port(), Set.of()));

	@BeforeEach
	void start() {
		this.server.start();
	}

	@AfterEach
	void stop() {
		this.peer.closeAll();
		this.server.close();
		this.threads.shutdown();
	}

	@ParameterizedTest
	@EnumSource(names = { "THREW", "UNKNOWN" })
	void headersAndRepliesCrossTheNetworkUnchanged(Outcome outcome) throws IOException {
		String user = "Zoë\r\nrole: admin";
		this.handler = (request) -> Reply.of(outcome, request.headers().get("user"));
		Reply reply = this.peer.exchange(new Request(CALL.target(), Map.of("user", user), CALL.body()));
		assertThat(reply.outcome()).isEqualTo(outcome);
		assertThat(reply.reason()).isEqualTo(user);
	}

	@Test
	void idleConnectionDoesNotKeepItsLastRequestInMemory() throws IOException {
		AtomicReference<WeakReference<byte[]>> body = new AtomicReference<>();
		this.handler = (request) -> {
			body.set(new WeakReference<>(request.body()));
			return Reply.of(Outcome.RETURNED, "");
		};
		this.peer.exchange(new Request(CALL.target(), Map.of(), new byte[1000]));
		await().until(() -> {
			System.gc();
			return body.get().refersTo(null);
		});
	}

	@Test
	void pooledConnectionToAKilledProcessIsNotUsed() throws Exception {
		RemotePeer killed;
		try (MortalPeer process = new MortalPeer()) {
			killed = peer(process.registration(""));
			killed.exchange(CALL);
		}
		assertThatIOException().isThrownBy(killed::connect);
	}

	@Test
	void connectionThatWasInactiveIsPingedBeforeACall() throws IOException {
		this.peer.exchange(CALL);
		this.registered = false;
		await().untilAsserted(() -> assertThatIOException().isThrownBy(() -> this.peer.connect().close()));
	}

	@Test
	void failureOfOneConnectionDiscardsTheIdleOnes() throws IOException {
		try (Peer.Connection failing = this.peer.connect()) {
			this.peer.connect().close();
			this.handler = (request) -> {
				throw new IOException("the host is lost");
			};
			assertThatIOException().isThrownBy(() -> failing.exchange(CALL));
		}
		this.registered = false;
		assertThatIOException().isThrownBy(this.peer::connect);
	}

	@Test
	void instanceThatStopsTurnsAwayACallOnAnOpenConnection() throws Exception {
		Thread stopping = new Thread(this.server::close);
		try (Peer.Connection connection = this.peer.connect()) {
			stopping.start();
			await().pollDelay(Duration.ZERO).until(() -> stopping.getState() == Thread.State.TIMED_WAITING);
			assertThat(connection.exchange(CALL).outcome()).isEqualTo(Outcome.NOT_HERE);
		}
		stopping.join();
	}

	@Test
	void reportOfACrashFailsOpenAndNewConnections() throws IOException {
		try (Peer.Connection connection = this.peer.connect()) {
			this.peer.markCrashed();
			assertThatIOException().isThrownBy(() -> connection.exchange(CALL));
		}
		assertThatIOException().isThrownBy(this.peer::connect);
	}

	@Test
	void probeFailsOnceThePeerTakesNoCalls() {
		assertThat(this.peer.probe()).isNull();
		this.registered = false;
		assertThat(this.peer.probe()).isNotNull();
	}

	private RemotePeer peer(PeerRegistration registration) {
		return new RemotePeer(registration, TlsIdentity.generate(), Duration.ofMinutes(1), this.threads);
	}

}
