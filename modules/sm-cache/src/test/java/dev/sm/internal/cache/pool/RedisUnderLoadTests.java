package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Bursts, pauses and lost connections that are over within the timeout fail nothing.
 */
@Tag("full")
class RedisUnderLoadTests {

	/** So long that only finding the cause can explain a success within the limit. */
	private static final Duration TIMEOUT = Duration.ofMinutes(2);

	private static final Duration LIMIT = Duration.ofSeconds(40);

	private RedisServerFixture server;

	private TcpProxyFixture network;

	private Pools pools;

	private ShardedTemplate template;

	@BeforeEach
	void open() {
		RedisServerFixture.assumeVersion(7);
		this.server = RedisServerFixture.start();
		this.network = TcpProxyFixture.start(this.server.port());
		this.pools = TestPools.open(TestPools.settings(List.of("redis://127.0.0.1:" + this.network.port()),
				(pool) -> pool.timeout(TIMEOUT)), new RedisNodeFactory());
		this.template = this.pools.get("p");
	}

	@AfterEach
	void close() {
		if (this.pools != null) {
			this.pools.close();
			this.network.close();
			this.server.close();
		}
	}

	@Test
	void burstWaitsForAServerThatIsStopped() {
		this.server.pause();
		List<CompletableFuture<Long>> sums = Stream.generate(() -> this.template.async().increment("n", 1))
			.limit(100_000)
			.toList();
		this.server.resume();
		assertThat(CompletableFuture.allOf(sums.toArray(CompletableFuture<?>[]::new))).succeedsWithin(LIMIT);
		assertThat(this.server.execute("GET", "n")).isEqualTo("100000");
	}

	@Test
	void writeThatTheServerHoldsBackKeepsItsConnection() {
		this.template.set("n", "1");
		this.server.execute("CLIENT", "PAUSE", "100000", "WRITE");
		CompletableFuture<Long> sum = this.template.async().increment("n", 1);
		await().until(() -> this.server.execute("INFO", "commandstats").contains("client|list"));
		await().during(Duration.ofMillis(200)).until(() -> !sum.isDone());
		this.server.execute("CLIENT", "UNPAUSE");
		assertThat(sum).succeedsWithin(LIMIT).isEqualTo(2L);
	}

	@Test
	void commandsWaitForARestartInTheirOrder() {
		this.template.set("k", "v");
		this.server.pause();
		CompletableFuture<?> inFlight = this.template.async().set("n", "5");
		this.server.kill();
		await().during(Duration.ofMillis(300)).until(() -> !inFlight.isDone());
		CompletableFuture<?> later = this.template.async().set("n", "6");
		CompletableFuture<Boolean> operation = CompletableFuture.supplyAsync(() -> hasKey("k"));
		this.server.restart();
		assertThat(CompletableFuture.allOf(inFlight, later, operation)).succeedsWithin(LIMIT);
		assertThat(this.server.execute("GET", "n")).isEqualTo("6");
	}

	@Test
	void commandsWaitForAScriptThatKeepsTheServerBusy() {
		this.template.set("n", "1");
		this.server.execute("CONFIG", "SET", "busy-reply-threshold", "10");
		CompletableFuture.runAsync(() -> this.server.execute("EVAL", "while true do end", "0"));
		await().until(() -> this.server.execute("PING").contains("BUSY"));
		CompletableFuture<Long> sum = this.template.async().increment("n", 1);
		await().during(Duration.ofMillis(300)).until(() -> !sum.isDone());
		this.server.execute("SCRIPT", "KILL");
		assertThat(sum).succeedsWithin(LIMIT).isEqualTo(2L);
	}

	@Test
	void connectionsThatTheNetworkForgetsAreReplacedAndIdleOnesArePinged() {
		this.template.set("k", "v");
		assertThat(hasKey("k")).isTrue();
		this.server.execute("CONFIG", "RESETSTAT");
		await().until(() -> this.server.execute("INFO", "commandstats").matches("(?s).*cmdstat_ping:calls=[2-9].*"));
		this.network.hold();
		assertThat(this.template.async().delete("k")).succeedsWithin(LIMIT).isEqualTo(true);
		assertThat(CompletableFuture.supplyAsync(() -> hasKey("k"))).succeedsWithin(LIMIT).isEqualTo(false);
	}

	private boolean hasKey(String key) {
		return this.template.get(key, String.class) != null;
	}

}
