package dev.sm.internal.operations.console;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.operations.console.ConsoleApplication.Nothing;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A real Redis that is frozen while an application coordinates through it: everything
 * that says how the shards are must report when the session is over.
 */
@Tag("full")
@Timeout(200)
@ExtendWith(OutputCaptureExtension.class)
class FrozenStoreTests {

	private static final Duration TTL = Duration.ofSeconds(2);

	@Test
	void nothingSaysThatShardsAreServedAfterTheTtl(CapturedOutput output) {
		try (RedisServerFixture redis = RedisServerFixture.start();
				Browser browser = Browser.started();
				ConsoleApplication application = ConsoleApplication.start(Nothing.class, "sm.coordination.type=redis",
						"spring.data.redis.port=" + redis.port(),
						"sm.coordination.session-ttl=" + TTL.toMillis() + "ms",
						"sm.cache.pools.default.allow-private-nodes=true",
						"management.endpoint.health.show-details=always",
						"management.endpoints.web.exposure.include=health,shards,metrics")) {
			browser.open(application.url() + "/sm/console/");
			Awaitility.await()
				.atMost(Duration.ofSeconds(60))
				.until(() -> browser.text(".says").equals("7 of 8 shards are served. 1 is not."));
			Map<String, BooleanSupplier> sources = new LinkedHashMap<>();
			sources.put("endpoint",
					() -> !application.get("/actuator/shards/orders").body().contains("\"outdated\":null"));
			sources.put("health", () -> application.get("/actuator/health/sm").body().contains("DOWN"));
			sources.put("sm.session.valid", () -> measured(application, "sm.session.valid").contains("\"value\":0.0"));
			sources.put("sm.shards.held", () -> measured(application, "sm.shards.held").contains("\"value\":0.0"));
			assertThat(sources).noneSatisfy((name, source) -> assertThat(source.getAsBoolean()).isTrue());
			redis.pause();
			long frozen = System.nanoTime();
			// Every request from now on reports it, however long the response takes.
			Awaitility.await().pollDelay(TTL).until(() -> true);
			assertThat(sources).allSatisfy((name, source) -> assertThat(source.getAsBoolean()).as(name).isTrue());
			sources.clear();
			sources.put("log", () -> output.getAll().contains("has ended: "));
			sources.put("page", () -> browser.text(".says").startsWith("No shard is served here."));
			sources.forEach((name, source) -> {
				Awaitility.await().atMost(Duration.ofSeconds(30)).until(source::getAsBoolean);
				System.getLogger(getClass().getName())
					.log(System.Logger.Level.INFO, "{0} reported it {1} ms after the store froze", name,
							TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - frozen));
			});
			redis.resume();
		}
	}

	private static String measured(ConsoleApplication application, String meter) {
		return application.get("/actuator/metrics/" + meter).body();
	}

}
