package dev.sm.internal.concurrent;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

class ThreadsTests {

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void threadsDoNotKeepTheJvmAlive(boolean virtual) {
		Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, Threads.threadPerTask("sm-test-", virtual))
			.join();
		assertThat(thread.isDaemon()).isTrue();
		assertThat(thread.getName()).startsWith("sm-test-");
	}

}
