package dev.sm.internal.peer;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.internal.concurrent.EventLoop;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/** Which ends of a lifeline prove a crash. A wrong report gives shards a second owner. */
@Timeout(60)
class CrashDetectorTests {

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final EventLoop loop = new EventLoop("test");

	private final List<RemotePeer> crashed = new CopyOnWriteArrayList<>();

	/** Watches and pings on its loop, so that no ping can be too slow. */
	private final CrashDetector detector = new CrashDetector(this.loop, Runnable::run, this.crashed::add);

	private MortalPeer process;

	private RemotePeer peer;

	@BeforeEach
	void start() throws IOException {
		this.process = new MortalPeer();
		this.peer = new RemotePeer(this.process.registration("b"), TlsIdentity.generate(), Duration.ofMinutes(1),
				this.threads);
		this.loop.execute(() -> {
			this.detector.chooseWatched("a", Map.of("b", this.peer));
			this.detector.onProbeAnswered(this.peer);
		});
	}

	@AfterEach
	void stop() {
		this.peer.closeAll();
		this.process.close();
		this.loop.close();
		this.threads.shutdown();
	}

	@Test
	void peerThatAnswersAfterItsLifelineWasClosedHasNotCrashed() throws Exception {
		this.process.awaitLifeline().close();
		awaitVerdict();
		assertThat(this.crashed).isEmpty();
	}

	@Test
	void resetOfALifelineProvesNoCrashEvenIfThePeerIsSilent() throws Exception {
		Socket lifeline = this.process.awaitLifeline();
		this.process.stopAnswering();
		reset(lifeline);
		awaitVerdict();
		assertThat(this.crashed).isEmpty();
	}

	@Test
	void peerIsWatchedAgainAfterAResetOfItsLifeline() throws Exception {
		reset(this.process.awaitLifeline());
		awaitEndOfWatch();
		this.loop.execute(() -> this.detector.onProbeAnswered(this.peer));
		this.process.awaitLifeline();
		this.process.crash();
		awaitVerdict();
		assertThat(this.crashed).containsExactly(this.peer);
	}

	private static void reset(Socket socket) throws IOException {
		socket.setSoLinger(true, 0);
		socket.close();
	}

	private void awaitEndOfWatch() throws Exception {
		CompletableFuture.supplyAsync(() -> true, this.loop).get();
	}

	/** Waits for a timer that the loop runs after the one which confirms a crash. */
	private void awaitVerdict() throws Exception {
		awaitEndOfWatch();
		CountDownLatch decided = new CountDownLatch(1);
		this.loop.later(PeerDirectory.CRASH_CONFIRMATION_TIMEOUT.toNanos(), decided::countDown);
		decided.await();
	}

}
