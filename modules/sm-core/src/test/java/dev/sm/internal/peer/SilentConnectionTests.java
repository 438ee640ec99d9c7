package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Timeout(30)
class SilentConnectionTests {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final TlsIdentity identity = TlsIdentity.generate();

	private final CompletableFuture<Reply> reply = new CompletableFuture<>();

	private final CallServer server = new CallServer(LOOPBACK, 0, this.identity, (fingerprint) -> true,
			() -> (request) -> this.reply.join(), this.threads);

	@AfterEach
	void stop() {
		this.reply.complete(new Reply(Reply.Outcome.RETURNED, new byte[0]));
		this.server.close();
		this.threads.shutdownNow();
	}

	@Test
	void aRequestWithItsOwnTimeoutDoesNotWaitForThatOfCalls() throws IOException {
		this.server.start();
		RemotePeer peer = new RemotePeer(new PeerRegistration("", "b", this.identity.fingerprint(),
				List.of(LOOPBACK.getHostAddress()), this.server.port(), Set.of()), TlsIdentity.generate(),
				Duration.ofHours(1), this.threads);
		try (Peer.Connection connection = peer.connect()) {
			assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(
					() -> connection.exchange(new Request("poll", Map.of(), new byte[0]), Duration.ofMillis(1)));
		}
	}

}
