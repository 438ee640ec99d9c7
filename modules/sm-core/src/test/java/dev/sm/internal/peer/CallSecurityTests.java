package dev.sm.internal.peer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

import dev.sm.internal.peer.Reply.Outcome;
import org.apache.hc.core5.io.Closer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Attacks on the port for calls. None of them may run anything. */
@Timeout(60)
class CallSecurityTests {

	private static final Request CALL = new Request("bank.pay(String)", Map.of(),
			"[\"a secret\"]".getBytes(StandardCharsets.UTF_8));

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	/** More than the server allows to be in their handshake concurrently. */
	private static final int MANY_STRANGERS = 300;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final TlsIdentity owner = TlsIdentity.generate();

	private final TlsIdentity caller = TlsIdentity.generate();

	private final Set<String> registered = ConcurrentHashMap.newKeySet();

	private final AtomicInteger runs = new AtomicInteger();

	private final List<RemotePeer> peers = new ArrayList<>();

	private final CallServer server = listen(LOOPBACK, 0);

	private CallServer listen(InetAddress host, Integer port) {
		this.registered.add(this.caller.fingerprint());
		CallServer server = new CallServer(host, port, this.owner, this.registered::contains, () -> (request) -> {
			this.runs.incrementAndGet();
			return new Reply(Outcome.RETURNED, request.body());
		}, this.threads);
		server.start();
		return server;
	}

	@AfterEach
	void stop() {
		this.peers.forEach(RemotePeer::closeAll);
		this.server.close();
		this.threads.shutdownNow();
	}

	@Test
	void aRegisteredInstanceCallsUntilItsRegistrationEnds() throws IOException {
		RemotePeer peer = peer(this.caller, this.owner, this.server.port());
		assertThat(peer.exchange(CALL).body()).isEqualTo(CALL.body());
		try (var open = peer.connect()) {
			this.registered.clear();
			assertThat(open.exchange(CALL).outcome()).isEqualTo(Outcome.NOT_HERE);
		}
		assertThatIOException().as("not even by resuming its TLS session").isThrownBy(peer::connect);
		assertThat(this.runs).hasValue(1);
	}

	@Test
	void aConnectionThatGetsNoThreadIsClosedAndTheNextIsServed() throws IOException {
		AtomicInteger tasks = new AtomicInteger();
		Executor failsOnce = (task) -> {
			// the first task is the loop that accepts connections
			if (tasks.incrementAndGet() == 2) {
				throw new OutOfMemoryError("unable to create native thread");
			}
			this.threads.execute(task);
		};
		try (CallServer starved = new CallServer(LOOPBACK, 0, this.owner, this.registered::contains,
				() -> (request) -> Reply.of(Outcome.RETURNED, "served"), failsOnce);
				Socket first = new Socket(LOOPBACK, starved.port())) {
			starved.start();
			RemotePeer peer = peer(this.caller, this.owner, starved.port());
			assertThat(peer.exchange(CALL).reason()).isEqualTo("served");
			peer.closeAll();
			first.setSoTimeout(20_000);
			assertThat(first.getInputStream().read()).isEqualTo(-1);
		}
	}

	@Test
	void aStrangerIsRefusedWithAKeyWithoutOneAndWithoutTls() throws IOException {
		assertThatIOException().isThrownBy(peer(TlsIdentity.generate(), this.owner, this.server.port())::connect);
		assertThatIOException()
			.isThrownBy(peer(new TlsIdentity(new KeyManager[0], ""), this.owner, this.server.port())::connect);
		assertThat(
				play("POST /bank.pay(String) HTTP/1.1\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.UTF_8)))
			.doesNotContain("HTTP");
		assertThat(this.runs).hasValue(0);
	}

	@Test
	void aCallerTalksOnlyToTheKeyThatWasRegistered() {
		assertThatIOException().isThrownBy(peer(this.caller, TlsIdentity.generate(), this.server.port())::connect);
	}

	@Test
	void aRecordedCallCanBeNeitherReadNorPlayedAgain() throws Exception {
		ByteArrayOutputStream recorded = new ByteArrayOutputStream();
		try (ServerSocket tap = new ServerSocket(0, 1, LOOPBACK);
				Socket toOwner = new Socket(LOOPBACK, this.server.port())) {
			this.threads.submit(() -> {
				Socket fromCaller = tap.accept();
				this.threads.submit(() -> toOwner.getInputStream().transferTo(fromCaller.getOutputStream()));
				return copy(fromCaller.getInputStream(), recorded, toOwner.getOutputStream());
			});
			assertThat(peer(this.caller, this.owner, tap.getLocalPort()).exchange(CALL).outcome())
				.isEqualTo(Outcome.RETURNED);
		}
		assertThat(recorded.toString(StandardCharsets.ISO_8859_1)).isNotEmpty().doesNotContain("secret", "bank");
		play(recorded.toByteArray());
		assertThat(this.runs).hasValue(1);
	}

	@Test
	void strangersWhoSayNothingKeepNobodyOut() throws IOException {
		List<Socket> silent = new ArrayList<>();
		for (int i = 0; i < 400; i++) {
			silent.add(new Socket(LOOPBACK, this.server.port()));
		}
		assertThat(peer(this.caller, this.owner, this.server.port()).exchange(CALL).outcome())
			.isEqualTo(Outcome.RETURNED);
		for (Socket socket : silent) {
			socket.close();
		}
	}

	@Test
	void strangersDisplaceTheOldestStrangerButNoRegisteredInstance() throws IOException {
		AtomicReference<Executor> executor = new AtomicReference<>(this.threads);
		Queue<Runnable> handshakes = new ConcurrentLinkedQueue<>();
		List<Socket> strangers = new ArrayList<>();
		CallServer flooded = new CallServer(LOOPBACK, 0, this.owner, this.registered::contains,
				() -> (request) -> Reply.of(Outcome.RETURNED, "served"), (task) -> executor.get().execute(task));
		flooded.start();
		RemotePeer peer = peer(this.caller, this.owner, flooded.port());
		try (Peer.Connection open = peer.connect()) {
			// The strangers' handshakes are held back, so that none ends by its timeout.
			executor.set(handshakes::add);
			for (int i = 0; i < MANY_STRANGERS; i++) {
				strangers.add(new Socket(LOOPBACK, flooded.port()));
			}
			await().until(() -> handshakes.size() == MANY_STRANGERS);
			Socket oldest = strangers.get(0);
			oldest.setSoTimeout(20_000);
			assertThat(oldest.getInputStream().read()).isEqualTo(-1);
			assertThat(open.exchange(CALL).reason()).isEqualTo("served");
		}
		finally {
			peer.closeAll();
			strangers.forEach(Closer::closeQuietly);
			handshakes.forEach(Runnable::run);
			flooded.close();
		}
	}

	@Test
	void anOlderVersionOfTlsIsRefused() throws IOException {
		SSLSocketFactory tls = this.caller.socketFactory(this.owner.fingerprint()::equals);
		try (SSLSocket socket = (SSLSocket) tls.createSocket(LOOPBACK, this.server.port())) {
			socket.setEnabledProtocols(new String[] { "TLSv1.2" });
			assertThatIOException().isThrownBy(socket::startHandshake);
		}
	}

	@Test
	void theDefaultPortIsTheNextFreeOneAndMayBeOneOfIpv6() throws IOException {
		InetAddress ipv6 = InetAddress.getByName("::1");
		assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null);
		try (CallServer first = listen(ipv6, null); CallServer second = listen(ipv6, null)) {
			assertThat(first.port()).isBetween(7600, 7699).isNotEqualTo(second.port());
			RemotePeer peer = new RemotePeer(
					new PeerRegistration("", "b", this.owner.fingerprint(), List.of("[::1]"), second.port(), Set.of()),
					this.caller, Duration.ofSeconds(10), this.threads);
			assertThat(peer.exchange(CALL).outcome()).isEqualTo(Outcome.RETURNED);
			peer.closeAll();
		}
	}

	/**
	 * Of four addresses, one is silent, one refuses, and one leads to another instance.
	 */
	@Test
	@EnabledOnOs(value = OS.LINUX, disabledReason = "only there is all of 127.0.0.0/8 local")
	void theKeyDecidesWhichAddressIsUsed() throws IOException {
		int port = this.server.port();
		try (ServerSocket silent = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.2"));
				CallServer stranger = new CallServer(InetAddress.getByName("127.0.0.4"), silent.getLocalPort(),
						TlsIdentity.generate(), (fingerprint) -> true, () -> (request) -> Reply.of(Outcome.THREW, ""),
						this.threads)) {
			stranger.start();
			RemotePeer peer = new RemotePeer(
					new PeerRegistration("", "b", this.owner.fingerprint(),
							List.of("127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.1"), port, Set.of()),
					this.caller, Duration.ofSeconds(10), this.threads);
			this.peers.add(peer);
			assertThat(peer.exchange(CALL).outcome()).isEqualTo(Outcome.RETURNED);

			peer.closeIdle();
			this.server.close();
			Closer.closeQuietly(silent);
			try (CallServer moved = listen(InetAddress.getByName("127.0.0.3"), port)) {
				assertThat(peer.ping()).as("at the address that worked last").isNotNull();
				assertThat(peer.ping()).as("at any address of port " + moved.port()).isNull();
				peer.closeAll();
			}
		}
	}

	private RemotePeer peer(TlsIdentity self, TlsIdentity expected, int port) {
		RemotePeer peer = new RemotePeer(new PeerRegistration("", "b", expected.fingerprint(),
				List.of(LOOPBACK.getHostAddress()), port, Set.of()), self, Duration.ofSeconds(10), this.threads);
		this.peers.add(peer);
		return peer;
	}

	/** Sends bytes, and returns what the server says until it closes. */
	private String play(byte[] bytes) throws IOException {
		ByteArrayOutputStream answer = new ByteArrayOutputStream();
		try (Socket socket = new Socket(LOOPBACK, this.server.port())) {
			socket.getOutputStream().write(bytes);
			socket.getInputStream().transferTo(answer);
		}
		catch (SocketException ex) {
			// a server that closes before it has read everything resets the connection
		}
		return answer.toString(StandardCharsets.ISO_8859_1);
	}

	private static boolean copy(InputStream from, OutputStream record, OutputStream to) throws IOException {
		byte[] buffer = new byte[8192];
		for (int read = from.read(buffer); read >= 0; read = from.read(buffer)) {
			record.write(buffer, 0, read);
			to.write(buffer, 0, read);
		}
		return true;
	}

}
