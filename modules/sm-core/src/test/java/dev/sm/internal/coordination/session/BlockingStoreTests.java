package dev.sm.internal.coordination.session;

import java.io.EOFException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.web.util.DisconnectedClientHelper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

@Timeout(60)
class BlockingStoreTests {

	private static final Duration LONG = Duration.ofSeconds(30);

	private final CoordinationStore store = LocalCoordinationStore.shared("test-" + UUID.randomUUID());

	private final AtomicInteger requests = new AtomicInteger();

	@AfterEach
	void close() {
		this.store.close();
	}

	@Test
	void failedRequestIsNotRepeated() {
		BlockingStore once = BlockingStore.of(this.store, LONG, IllegalStateException::new);
		assertThatIllegalStateException().isThrownBy(() -> once.await(() -> failTimes(1)))
			.withMessage("refused")
			.withRootCauseInstanceOf(CoordinationException.class);
	}

	@Test
	void closedConnectionIsNotTakenForAClientThatHasLeft() {
		BlockingStore once = BlockingStore.of(this.store, LONG, IllegalStateException::new);
		CoordinationException failure = new CoordinationException("Broken pipe", new EOFException());
		assertThatIllegalStateException().isThrownBy(() -> once.await(() -> CompletableFuture.failedFuture(failure)))
			.matches((thrown) -> !DisconnectedClientHelper.isClientDisconnectedException(thrown));
	}

	@Test
	void retryingStoreRepeatsUntilSuccess() {
		BlockingStore retrying = BlockingStore.retrying(this.store, LONG, IllegalStateException::new);
		assertThat(retrying.<Integer>await(() -> failTimes(2))).isEqualTo(3);
	}

	@Test
	void storeAccessExceptionEndsTheRetriesImmediately() {
		StoreAccessException refusal = new StoreAccessException("wrong password", null);
		BlockingStore retrying = BlockingStore.retrying(this.store, LONG, IllegalStateException::new);
		assertThatException().isThrownBy(() -> retrying.await(() -> CompletableFuture.failedFuture(refusal)))
			.isSameAs(refusal);
	}

	@Test
	void retriesEndAtTheDeadlineWithTheLastError() {
		BlockingStore retrying = BlockingStore.retrying(this.store, Duration.ofMillis(50), IllegalStateException::new);
		assertThatIllegalStateException().isThrownBy(() -> retrying.await(() -> failTimes(Integer.MAX_VALUE)))
			.withMessage("the coordination store did not respond within 50 ms: refused");
	}

	@Test
	void requestWithoutResponseTimesOut() {
		BlockingStore once = BlockingStore.of(this.store, Duration.ofMillis(50), IllegalStateException::new);
		assertThatIllegalStateException().isThrownBy(() -> once.await(CompletableFuture<String>::new))
			.withCauseInstanceOf(TimeoutException.class);
	}

	@Test
	void interruptEndsTheWaitAndStaysSet() {
		BlockingStore retrying = BlockingStore.retrying(this.store, LONG, IllegalStateException::new);
		Thread.currentThread().interrupt();
		assertThatIllegalStateException().isThrownBy(() -> retrying.await(CompletableFuture<String>::new))
			.withCauseInstanceOf(InterruptedException.class);
		assertThat(Thread.interrupted()).isTrue();
	}

	private CompletableFuture<Integer> failTimes(int failures) {
		int request = this.requests.incrementAndGet();
		return (request <= failures) ? CompletableFuture.failedFuture(new CoordinationException("refused"))
				: CompletableFuture.completedFuture(request);
	}

}
