package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class ThreadSchedulerTests {

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void aTaskDoesNotInheritTheTenantOfItsCaller(boolean virtual) {
		InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();
		tenant.set("acme");
		CompletableFuture<String> seen = new CompletableFuture<>();
		try (ThreadScheduler scheduler = new ThreadScheduler("sm-test", virtual, null)) {
			scheduler.execute(() -> seen.complete(tenant.get() + " " + Thread.currentThread().isVirtual()));
			assertThat(seen).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("null " + virtual);
		}
		finally {
			tenant.remove();
		}
	}

}
