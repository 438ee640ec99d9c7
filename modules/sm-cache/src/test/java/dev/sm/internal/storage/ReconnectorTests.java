package dev.sm.internal.storage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class ReconnectorTests {

	private final BlockingQueue<CompletableFuture<String>> attempts = new LinkedBlockingQueue<>();

	private final List<String> released = new ArrayList<>();

	private Runnable onRelease = () -> {
	};

	private final Reconnector<String> reconnector = new Reconnector<>("n", new ManualConnector(), Runnable::run,
			Duration.ZERO);

	@AfterEach
	void close() {
		this.reconnector.close();
	}

	@Test
	void waitingCommandsComeInOrderAndBeforeLaterOnes() {
		List<String> sent = new ArrayList<>();
		this.reconnector.getOrConnect().thenRun(() -> {
			sent.add("first");
			this.reconnector.getOrConnect().thenRun(() -> sent.add("third"));
		});
		this.reconnector.getOrConnect().thenRun(() -> sent.add("second"));
		this.attempts.remove().complete("a");
		assertThat(sent).containsExactly("first", "second", "third");
		assertThat(this.reconnector.current()).isEqualTo("a");
	}

	@Test
	void commandsFailImmediatelyUntilARetrySucceeds() throws InterruptedException {
		CompletionStage<String> waiting = this.reconnector.getOrConnect();
		this.attempts.remove().completeExceptionally(new IllegalStateException("refused"));
		assertThat(waiting).isCompletedExceptionally();
		assertThat(this.reconnector.getOrConnect()).isCompletedExceptionally();
		this.attempts.poll(20, TimeUnit.SECONDS).complete("a");
		await().untilAsserted(() -> assertThat(this.reconnector.getOrConnect()).isCompletedWithValue("a"));
	}

	@Test
	void commandsWaitThroughFailedAttemptsAfterALossAndKeepTheirOrder() throws InterruptedException {
		Reconnector<String> waiting = new Reconnector<>("n", new ManualConnector(), Runnable::run, Duration.ofHours(1));
		waiting.getOrConnect();
		this.attempts.remove().complete("a");
		waiting.onConnectionLost("a");
		List<String> sent = new ArrayList<>();
		waiting.getOrConnect(2).thenRun(() -> sent.add("new"));
		this.attempts.remove().completeExceptionally(new IllegalStateException("refused"));
		waiting.getOrConnect(1).thenRun(() -> sent.add("sent before"));
		CompletionStage<String> last = waiting.getOrConnect(3);
		this.attempts.poll(20, TimeUnit.SECONDS).complete("b");
		assertThat(last).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("b");
		assertThat(sent).containsExactly("sent before", "new");
	}

	@Test
	void commandThatArrivesWhileAConnectionIsReleasedStartsNoSecondAttempt() {
		this.reconnector.getOrConnect();
		this.attempts.remove().complete("a");
		this.onRelease = this.reconnector::getOrConnect;
		this.reconnector.onConnectionLost("a");
		this.reconnector.onConnectionLost("a");
		assertThat(this.released).containsExactly("a");
		assertThat(this.attempts).hasSize(1);
	}

	@Test
	void connectionThatOpensAfterTheCloseIsReleased() {
		CompletionStage<String> waiting = this.reconnector.getOrConnect();
		this.reconnector.close();
		assertThat(waiting).isCompletedExceptionally();
		this.attempts.remove().complete("a");
		assertThat(this.released).containsExactly("a");
		assertThat(this.reconnector.current()).isNull();
	}

	private final class ManualConnector implements Reconnector.Connector<String> {

		@Override
		public CompletionStage<String> connect() {
			CompletableFuture<String> attempt = new CompletableFuture<>();
			ReconnectorTests.this.attempts.add(attempt);
			return attempt;
		}

		@Override
		public NodeUnavailableException notConnected(Throwable error) {
			return new NodeUnavailableException("not connected", error);
		}

		@Override
		public void release(String connection) {
			ReconnectorTests.this.released.add(connection);
			ReconnectorTests.this.onRelease.run();
		}

	}

}
