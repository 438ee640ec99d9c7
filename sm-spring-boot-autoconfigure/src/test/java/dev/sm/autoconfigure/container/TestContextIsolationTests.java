package dev.sm.autoconfigure.container;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContextManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests of one application do not meet each other's contexts, which stay open.
 */
class TestContextIsolationTests {

	@Test
	void eachContextOwnsAllShardsAndItsPools() {
		TestContextManager first = new TestContextManager(First.class);
		TestContextManager second = new TestContextManager(Second.class);
		try {
			ownsAll(first.getTestContext().getApplicationContext());
			ownsAll(second.getTestContext().getApplicationContext());
			assertThat(new TestContextManager(First.class).getTestContext().getApplicationContext())
				.isSameAs(first.getTestContext().getApplicationContext());
		}
		finally {
			first.getTestContext().markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
			second.getTestContext().markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
		}
	}

	private static void ownsAll(ApplicationContext context) {
		context.getBean(ShardedTemplate.class).set("key", "value");
		Awaitility.await().until(() -> context.getBean(ShardManager.class).held().size() == 8);
	}

	@SpringBootTest(classes = Application.class, properties = "sm.shards.count=8")
	static class First {

	}

	@SpringBootTest(classes = Application.class,
			properties = { "sm.shards.count=8", "sm.cache.pools.default.nodes.other.url=memory:" })
	static class Second {

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	@Import(Handler.class)
	static class Application {

	}

	@ShardHandler
	static class Handler {

		@OnShardAdd
		void add(Shard shard) {
			assertThat(shard.held()).isTrue();
		}

	}

}
