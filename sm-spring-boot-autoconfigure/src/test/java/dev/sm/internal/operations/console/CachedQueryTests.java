package dev.sm.internal.operations.console;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.operations.operator.OperatorService.AllInboxes;
import dev.sm.internal.operations.operator.RequestFailedException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("full")
@Timeout(60)
class CachedQueryTests {

	@Test
	void queryRunsAgainAfterInvalidation() throws Exception {
		CachedQuery<Integer> reads = new CachedQuery<>("the database", new AtomicInteger()::incrementAndGet);
		assertThat(reads.get()).isOne();
		reads.invalidate();
		assertThat(reads.get()).isEqualTo(2);
	}

	@Test
	void databaseThatHangsBlocksOnlyOneRequest() throws Exception {
		CountDownLatch asked = new CountDownLatch(1);
		CompletableFuture<AllInboxes> answer = new CompletableFuture<>();
		CachedQuery<AllInboxes> inboxes = new CachedQuery<>("the database", () -> {
			asked.countDown();
			return answer.copy().orTimeout(30, TimeUnit.SECONDS).join();
		});
		FutureTask<Object> first = new FutureTask<>(inboxes::get);
		new Thread(first).start();
		asked.await();
		assertThatExceptionOfType(RequestFailedException.class).isThrownBy(inboxes::get)
			.satisfies((failure) -> assertThat(failure.status()).isEqualTo(503));
		answer.complete(new AllInboxes(List.of(), List.of()));
		assertThat(first).succeedsWithin(Duration.ofSeconds(20)).isSameAs(answer.join());
	}

}
