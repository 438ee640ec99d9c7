package dev.sm.internal.ownership.runtime;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.context.annotation.AnnotationConfigApplicationContext;

import static dev.sm.internal.ownership.runtime.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * A handler whose client completes its login even if the caller was interrupted, as the
 * JDK's WebSocket client does.
 */
class BackgroundLoginTests {

	private final Instances instances = new Instances().with(TestSettings.service(Instances.SERVICE, 0));

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Feeds.class);

	private final Feeds feeds = this.context.getBean(Feeds.class);

	@AfterEach
	void close() {
		this.instances.close();
		this.context.close();
	}

	@Test
	void editDuringALoginLeavesOneConnection() {
		ShardHandlers handlers = ShardHandlers.of(this.context.getBeanFactory(), Instances.SERVICE);
		ShardManager manager = this.instances.start("p1", handlers.callbacks().get(Instances.SERVICE)).manager();
		manager.add(ShardSpec.builder("feed").task("first").build());
		eventually().until(() -> this.feeds.loginsUnderWay() == 1);
		manager.update(ShardSpec.builder("feed").task("second").build());
		// The owner has seen the edit when it waits for the login, or has begun another.
		eventually().until(() -> isIn(ShardState.DROPPING, manager) || this.feeds.loginsUnderWay() > 1);

		this.feeds.greeting.complete(true);
		eventually().until(() -> isIn(ShardState.HELD, manager));
		assertThat(this.feeds.connections).containsExactly("second");
	}

	private static boolean isIn(ShardState state, ShardManager manager) {
		return manager.describe().shards().stream().anyMatch((shard) -> shard.state() == state);
	}

	@ShardHandler
	static class Feeds {

		/** The device's answer, which completes all logins. */
		final CompletableFuture<Boolean> greeting = new CompletableFuture<>();

		final List<String> connections = new CopyOnWriteArrayList<>();

		@OnShardAdd
		AutoCloseable connect(Shard feed) throws Exception {
			this.greeting.thenRun(() -> this.connections.add(feed.task())).get();
			return () -> this.connections.remove(feed.task());
		}

		int loginsUnderWay() {
			return this.greeting.getNumberOfDependents();
		}

	}

}
