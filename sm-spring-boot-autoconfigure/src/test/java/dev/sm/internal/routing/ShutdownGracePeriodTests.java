package dev.sm.internal.routing;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How long an instance stays that has handed off its shards.
 */
@Timeout(60)
class ShutdownGracePeriodTests {

	private final MockEnvironment environment = new MockEnvironment();

	private final CompletableFuture<Void> stopped = new CompletableFuture<>();

	private volatile boolean streamsEnded;

	@Test
	void doesNotWaitWhenNobodyHasAsked() {
		gracePeriod(Duration.ofSeconds(10)).stop(this::stopped);
		assertThat(this.stopped).isDone();
	}

	@Test
	void waitsUntilNobodyAsks() {
		ShutdownGracePeriod gracePeriod = gracePeriod(Duration.ofSeconds(10));
		long begun = System.nanoTime();
		gracePeriod.requested();
		gracePeriod.stop(this::stopped);
		this.stopped.join();
		assertThat(System.nanoTime() - begun).isGreaterThan(Duration.ofMillis(900).toNanos());
		assertThat(this.streamsEnded).isTrue();
	}

	@Test
	void doesNotWaitForLongerThanItMay() {
		ShutdownGracePeriod gracePeriod = gracePeriod(Duration.ZERO);
		gracePeriod.requested();
		gracePeriod.stop(this::stopped);
		assertThat(this.stopped).isDone();
	}

	@Test
	void staysBetweenOwnershipAndTheWebServer() {
		assertThat(ShutdownPhases.GRACE_PERIOD).isLessThan(ShutdownPhases.OWNERSHIP)
			.isGreaterThan(WebServerApplicationContext.GRACEFUL_SHUTDOWN_PHASE);
	}

	@Test
	void endsBeforeSpringWouldCutIt() {
		this.environment.setProperty("spring.lifecycle.timeout-per-shutdown-phase", "5s");
		assertThat(gracePeriod(Duration.ofSeconds(4)).bound()).isEqualTo(Duration.ofSeconds(4));
		assertThat(gracePeriod(Duration.ofSeconds(10)).bound()).isEqualTo(Duration.ofMillis(4500));
	}

	private ShutdownGracePeriod gracePeriod(Duration bound) {
		return new ShutdownGracePeriod(bound, this.environment, () -> {
		}, () -> {
			assertThat(this.stopped).isNotDone();
			this.streamsEnded = true;
		});
	}

	private void stopped() {
		this.stopped.complete(null);
	}

}
