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
		this.reconnector.connected().thenRun(() -> {
			sent.add("first");
			this.reconnector.connected().thenRun(() -> sent.add("third"));
		});
		this.reconnector.connected().thenRun(() -> sent.add("second"));
		this.attempts.remove().complete("a");
		assertThat(sent).containsExactly("first", "second", "third");
		assertThat(this.reconnector.current()).isEqualTo("a");
	}

	@Test
	void commandsFailAtOnceUntilARetrySucceeds() throws InterruptedException {
		CompletionStage<String> waiting = this.reconnector.connected();
		this.attempts.remove().completeExceptionally(new IllegalStateException("refused"));
		assertThat(waiting).isCompletedExceptionally();
		assertThat(this.reconnector.connected()).isCompletedExceptionally();
		this.attempts.poll(20, TimeUnit.SECONDS).complete("a");
		await().untilAsserted(() -> assertThat(this.reconnector.connected()).isCompletedWithValue("a"));
	}

	@Test
	void commandsWaitThroughFailedAttemptsAfterALossAndKeepTheirOrder() throws InterruptedException {
		Reconnector<String> waiting = new Reconnector<>("n", new ManualConnector(), Runnable::run, Duration.ofHours(1));
		waiting.connected();
		this.attempts.remove().complete("a");
		waiting.lost("a");
		List<String> sent = new ArrayList<>();
		waiting.connected(2).thenRun(() -> sent.add("new"));
		this.attempts.remove().completeExceptionally(new IllegalStateException("refused"));
		waiting.connected(1).thenRun(() -> sent.add("sent before"));
		CompletionStage<String> last = waiting.connected(3);
		this.attempts.poll(20, TimeUnit.SECONDS).complete("b");
		assertThat(last).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("b");
		assertThat(sent).containsExactly("sent before", "new");
	}

	@Test
	void commandThatArrivesWhileAConnectionIsReleasedStartsNoSecondAttempt() {
		this.reconnector.connected();
		this.attempts.remove().complete("a");
		this.onRelease = this.reconnector::connected;
		this.reconnector.lost("a");
		this.reconnector.lost("a");
		assertThat(this.released).containsExactly("a");
		assertThat(this.attempts).hasSize(1);
	}

	@Test
	void connectionThatOpensAfterTheCloseIsReleased() {
		CompletionStage<String> waiting = this.reconnector.connected();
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
