package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.keyed.KeyTraffic.BusyKey;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.stereotype.Service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

/** What real calls add to the traffic of keys and the load of shards. */
@Tag("full")
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class CountedCallsTests {

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void eachCountsOnceAndAWaitingFutureTakesNoTime(CapturedOutput log) {
		ConfigurableApplicationContext owner = this.instances.start("owner", List.of(Work.class), "sm.calls.timeout=4s",
				"sm.calls.concurrency=4");
		Instances.awaitEven(owner);
		ConfigurableApplicationContext web = this.instances.start("web", List.of(Work.class),
				"sm.participant.enabled=false");
		Work work = owner.getBean(Work.class);
		web.getBean(Work.class).quick("ada");
		work.quick("ada");
		CompletableFuture<String> waiting = work.waiting("grace");
		List<CompletableFuture<String>> hanging = Stream.generate(() -> work.hang("edsger")).limit(10).toList();
		await().atMost(Duration.ofSeconds(30))
			.until(() -> waiting.isDone() && hanging.stream().allMatch(CompletableFuture::isDone));

		ShardRouter router = owner.getBean(ShardRouter.class);
		assertThat(router.shardFor("grace")).isNotEqualTo(router.shardFor("edsger"));
		await().atMost(Duration.ofSeconds(30)).until(() -> load(web, router.shardFor("edsger")) > 0.15);
		assertThat(load(web, router.shardFor("grace"))).isLessThan(load(web, router.shardFor("edsger")) / 2);
		KeyTraffic.Summary summary = KeyTraffic
			.summarize(Stream.of(owner, web).map((each) -> each.getBean(KeyTraffic.class).report()).toList());
		assertThat(summary.calls().total()).isEqualTo(13);
		assertThat(summary.calls().maxMillis()).isGreaterThan(3900);
		assertThat(summary.busiest()).extracting(BusyKey::key, BusyKey::target, BusyKey::refused)
			.containsExactly(tuple("edsger", "work.hang", 10L), tuple("ada", "work.quick", 0L),
					tuple("grace", "work.waiting", 1L));
		assertThat(summary.busiest().get(2).runMillis()).isLessThan(3000);
		assertThat(log).contains("work.hang").doesNotContain("edsger");
	}

	private static double load(ConfigurableApplicationContext instance, String shardId) {
		return instance.getBean(ShardManager.class)
			.describe()
			.shards()
			.stream()
			.filter((shard) -> shard.id().equals(shardId))
			.findFirst()
			.orElseThrow()
			.load();
	}

	@Service("work")
	static class Work {

		void quick(@ShardKey String key) {
		}

		CompletableFuture<String> waiting(@ShardKey String key) {
			return new CompletableFuture<>();
		}

		CompletableFuture<String> hang(@ShardKey String key) {
			try {
				new CountDownLatch(1).await();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			return CompletableFuture.completedFuture("");
		}

	}

}
