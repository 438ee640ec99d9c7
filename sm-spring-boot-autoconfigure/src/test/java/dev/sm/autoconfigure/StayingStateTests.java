package dev.sm.autoconfigure;

import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateServer;
import dev.sm.manager.ShardManager;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** A shard whose state cannot arrive unchanged stays with its owner. */
@Timeout(120)
@Tag("full")
class StayingStateTests {

	private final String prefix = "/" + UUID.randomUUID();

	private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

	@AfterEach
	void stop() {
		this.contexts.forEach(ConfigurableApplicationContext::close);
	}

	@Test
	void valueThatWouldChangeGoesBackToItsHandlerUntilItCanMove() {
		Values first = owner(Values.class);
		Object lock = new Object();
		first.state.putAll(Map.of("lock", lock, "price", new BigDecimal("0.10")));
		keyed(0).update("key", (old) -> "before");
		Values next = start("b", Values.class);
		manager().drain("a");
		await().until(() -> first.adds.get() > 1 && first.state.get("lock") == lock);
		assertThat(blocked(0)).contains("would not come back equal");
		assertThat(next.adds).hasValue(0);
		keyed(0).update("key", (old) -> old + ", after");
		first.withoutLock = true;
		await().until(() -> next.adds.get() == 1);
		assertThat(next.state).isEqualTo(Map.of("price", new BigDecimal("0.10")));
		await().ignoreExceptions().until(() -> "before, after".equals(keyed(1).get("key")));
		assertThat(details(0)).containsEntry("blockedStates", List.of()).containsEntry("lostStates", List.of());
	}

	@Test
	void valueThatTheNextReleaseCannotReadStaysUntilOneCan() {
		Values first = owner(Values.class);
		first.state.put("day", "Caturday");
		start("b", Days.class);
		manager().drain("a");
		await().until(() -> first.adds.get() > 1 && first.state.containsKey("day"));
		assertThat(blocked(0)).contains("the next owner at", "cannot be read as").doesNotContain("Caturday");
		assertThat(manager().held("0")).isPresent();
		Values next = start("c", Values.class);
		this.contexts.get(1).close();
		await().until(() -> next.adds.get() == 1);
		assertThat(next.state).isEqualTo(Map.of("day", "Caturday"));
	}

	@Test
	void shutdownDoesNotWaitForAValueThatCannotMove() {
		Values first = owner(Values.class);
		first.state.put("lock", new Object());
		Values next = start("b", Values.class);
		manager().drain("a");
		await().until(() -> first.adds.get() > 1);
		ShardStates states = this.contexts.get(0).getBean(ShardStates.class);
		this.contexts.get(0).close();
		await().until(() -> next.adds.get() == 1);
		assertThat(states.details().get("lostStates").toString()).contains("staying/0");
	}

	@Test
	void failingSnapshotKeepsTheShardUntilItWorks() throws Exception {
		Snapshots first = owner(Snapshots.class);
		first.state.put("old", "1");
		first.broken = true;
		Snapshots next = start("b", Snapshots.class);
		manager().drain("a");
		await().until(() -> blocked(1).contains("@OnShardSnapshot fails on its owner"));
		assertThat(blocked(0)).contains("A restart would lose the state");
		assertThat(askAsAStranger()).isEqualTo(404);
		first.broken = false;
		await().until(() -> next.adds.get() == 1);
		assertThat(next.state).isEqualTo(Map.of("old", "1"));
		assertThat(first.adds).hasValue(1);
	}

	@Test
	void unreachableOwnerKeepsTheShardAndLeavesItsStateInTheStoreWhenItStops(@TempDir Path directory) {
		String[] store = { "--sm.shards.state-store=" + directory };
		owner(Snapshots.class, store).state.put("old", "x".repeat(100_000));
		Snapshots next = start("b", Snapshots.class, store);
		this.contexts.get(0).getBean(StateServer.class).close();
		manager().drain("a");
		await().until(() -> blocked(1).contains("its owner is not reachable"));
		assertThat(manager().held("0")).isPresent();
		this.contexts.get(0).close();
		await().until(() -> next.adds.get() == 1);
		assertThat(next.state).isEqualTo(Map.of("old", "x".repeat(100_000)));
	}

	private int askAsAStranger() throws Exception {
		URI states = this.contexts.get(0).getBean(StateServer.class).get();
		HttpRequest request = HttpRequest.newBuilder(states)
			.header("Authorization", "Bearer " + "00".repeat(60))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
	}

	private KeyedState<String> keyed(int instance) {
		return this.contexts.get(instance).getBean(KeyedStates.class).inMemory("texts", String.class);
	}

	private String blocked(int instance) {
		return String.valueOf(details(instance).get("blockedStates"));
	}

	private Map<String, Object> details(int instance) {
		return this.contexts.get(instance).getBean(ShardStates.class).details();
	}

	private ShardManager manager() {
		return this.contexts.get(0).getBean(ShardManager.class);
	}

	private static ConditionFactory await() {
		return Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(60));
	}

	private <T extends Memory> T owner(Class<T> handler, String... arguments) {
		T first = start("a", handler, arguments);
		await().until(() -> first.adds.get() == 1 && manager().held("0").isPresent());
		return first;
	}

	private <T> T start(String id, Class<T> handler, String... arguments) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class, handler)
			.web(WebApplicationType.NONE)
			.properties("spring.application.name=staying", "spring.main.banner-mode=off", "server.address=127.0.0.1",
					"sm.shards.count=1", "sm.participant.id=" + id, "sm.coordination.prefix=" + this.prefix)
			.run(arguments);
		this.contexts.add(context);
		return context.getBean(handler);
	}

	abstract static class Memory {

		final Map<String, Object> state = new ConcurrentHashMap<>();

		final AtomicInteger adds = new AtomicInteger();

		@OnShardAdd
		void add(String shard, @Nullable Map<String, Object> state) {
			this.state.clear();
			this.state.putAll((state != null) ? state : Map.of());
			this.adds.incrementAndGet();
		}

	}

	@ShardHandler
	static class Values extends Memory {

		volatile boolean withoutLock;

		@OnShardDrop
		Map<String, Object> drop() {
			if (this.withoutLock) {
				this.state.remove("lock");
			}
			return this.state;
		}

	}

	@ShardHandler
	static class Snapshots extends Memory {

		volatile boolean broken;

		@OnShardSnapshot
		Map<String, Object> snapshot() {
			Assert.state(!this.broken, "planted");
			return Map.copyOf(this.state);
		}

	}

	@ShardHandler
	static class Days {

		@OnShardAdd
		void add(String shard, @Nullable Map<String, DayOfWeek> state) {
		}

		@OnShardDrop
		Map<String, DayOfWeek> drop() {
			return Map.of();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Application {

	}

}
