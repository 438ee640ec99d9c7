package dev.sm.internal.peer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/** Probes of a peer whose threads do not get to run for a while. */
@Timeout(60)
@Tag("full")
class ProbeTests {

	private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final ExecutorService pings = Executors.newSingleThreadExecutor();

	private final TlsIdentity identity = TlsIdentity.generate();

	/** The server answers a ping only when this is complete. */
	private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);

	private volatile boolean handshakesStall;

	private final CallServer server = new CallServer(LOOPBACK, 0, this.identity, (fingerprint) -> this.resumed.join(),
			() -> {
				throw new IOException("takes no calls");
			}, this::serve);

	private final RemotePeer peer = new RemotePeer(new PeerRegistration("", "b", this.identity.fingerprint(),
			List.of(LOOPBACK.getHostAddress()), this.server.port(), Set.of()), TlsIdentity.generate(),
			Duration.ofMinutes(1), this.pings);

	@BeforeEach
	void missOneProbe() {
		this.server.start();
		assertThat(this.peer.probe()).isNull();
		this.resumed = new CompletableFuture<>();
		assertThat(this.peer.probe()).isInstanceOf(SocketTimeoutException.class);
	}

	@AfterEach
	void stop() {
		this.resumed.complete(true);
		this.peer.closeAll();
		this.server.close();
		this.threads.shutdownNow();
		this.pings.shutdownNow();
	}

	@Test
	void aLateAnswerCountsOnceThoughThePeerIsTooBusyForAHandshake() {
		this.handshakesStall = true;
		assertThat(this.peer.probe()).isNull();
		this.resumed = new CompletableFuture<>();
		assertThat(this.peer.probe()).isNotNull();
	}

	@Test
	void theNextProbeTriesANewConnection() {
		CompletableFuture<Boolean> stuck = this.resumed;
		this.resumed = CompletableFuture.completedFuture(true);
		assertThat(this.peer.probe()).isNull();
		stuck.complete(true);
	}

	/** While handshakes stall, a new connection lets the old one go on, and fails. */
	private void serve(Runnable connection) {
		if (this.handshakesStall) {
			this.resumed.complete(true);
			awaitEarlierPings();
			throw new RejectedExecutionException("too busy for a handshake");
		}
		this.threads.execute(connection);
	}

	private void awaitEarlierPings() {
		CompletableFuture.supplyAsync(() -> true, this.pings).join();
	}

}
