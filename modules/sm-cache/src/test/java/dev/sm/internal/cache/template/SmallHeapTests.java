package dev.sm.internal.cache.template;

import java.time.Duration;
import java.util.List;

import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.fixture.SmallHeap;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** Tries the limits of a cache's keys and values in a JVM with a heap of 300 MB. */
@Tag("nightly")
class SmallHeapTests {

	private static final int MAX_KEY_BYTES = 64 * 1024;

	private static final int MAX_VALUE_BYTES = 64 * 1024 * 1024;

	private static final int HUGE = 100_000_000;

	@Test
	void keysAndValuesHaveALimit() throws Exception {
		try (RedisServerFixture server = RedisServerFixture.start()) {
			SmallHeap.run(SmallHeapTests.class, server.url());
		}
	}

	public static void main(String[] urls) {
		try (Pools pools = TestPools.open(
				TestPools.settings(List.of(urls), (pool) -> pool.timeout(Duration.ofSeconds(30))),
				new RedisNodeFactory())) {
			ShardedTemplate template = pools.get("p");
			template.set("k".repeat(MAX_KEY_BYTES), "x");
			for (int bytes : List.of(MAX_KEY_BYTES + 1, HUGE)) {
				assertThatRuntimeException().isThrownBy(() -> template.set("k".repeat(bytes), "x"))
					.withMessageContainingAll("" + bytes, "" + MAX_KEY_BYTES);
			}
			template.set("ada", "x".repeat(MAX_VALUE_BYTES));
			for (int bytes : List.of(MAX_VALUE_BYTES + 1, HUGE)) {
				assertThatRuntimeException().isThrownBy(() -> template.set("ada", "x".repeat(bytes)))
					.withMessageContainingAll(bytes + " bytes", "" + MAX_VALUE_BYTES);
			}
			assertThat(template.get("ada", String.class).length()).isEqualTo(MAX_VALUE_BYTES);
		}
	}

}
