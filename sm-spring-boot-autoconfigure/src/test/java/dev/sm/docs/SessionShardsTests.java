package dev.sm.docs;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateServer;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests of snapshots and changes between real applications with one shard. */
@Timeout(90)
@ExtendWith(OutputCaptureExtension.class)
class SessionShardsTests {

	private static final String LARGE = "x".repeat(600_000);

	private final String prefix = "/" + UUID.randomUUID();

	private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

	@AfterEach
	void stop() {
		this.contexts.forEach(ConfigurableApplicationContext::close);
	}

	@ParameterizedTest
	@ValueSource(ints = { 10, 600_000 })
	void nextOwnerLoadsTheSnapshotWhileTheOwnerServes(int size) {
		Watched first = owner();
		first.put("0", "old", "x".repeat(size));
		Watched next = start("b");
		next.preparing = () -> first.put("0", "late", "1");
		this.contexts.get(0).close();
		awaitAdded(next);
		assertThat(next.calls).containsExactly("prepare [old]", "add {late=1}");
		assertThat(next.sessions.get("0")).isEqualTo(Map.of("old", "x".repeat(size), "late", "1"));
	}

	@Test
	void addThatFailsStartsFromTheSnapshotAgain() {
		Watched first = owner();
		Watched next = start("b");
		next.preparing = () -> {
			first.put("0", "late", "1");
			next.preparing = () -> {
			};
		};
		next.failingAdds.set(1);
		drain();
		awaitAdded(next);
		assertThat(next.calls).containsExactly("prepare [old]", "prepare [old]", "add {late=1}");
		assertThat(next.sessions.get("0")).isEqualTo(Map.of("old", LARGE, "late", "1"));
	}

	@Test
	@Tag("full")
	void laterSnapshotReplacesThePreparedOne(@TempDir Path store) {
		Watched first = owner("--sm.shards.state-store=" + store, "--sm.shards.snapshot-interval=1s");
		Watched next = start("b");
		next.preparing = () -> {
			next.preparing = () -> {
			};
			first.put("0", "late", "1");
			int snapshots = first.snapshots.get();
			await().until(() -> first.snapshots.get() > snapshots);
		};
		drain();
		awaitAdded(next);
		assertThat(next.calls).endsWith("prepare [late, old]", "add null");
	}

	@Test
	void stateSurvivesWhenAllStop(@TempDir Path store) {
		owner("--sm.shards.state-store=" + store);
		this.contexts.get(0).close();
		Watched next = start("b", "--sm.shards.state-store=" + store);
		awaitAdded(next);
		assertThat(next.sessions.get("0")).isEqualTo(Map.of("old", LARGE));
		assertThat((Long) details(1).get("stateBytes")).isBetween(600_000L, 600_500L);
	}

	@Test
	@Tag("full")
	void failingSnapshotKeepsTheShardUntilItWorks(CapturedOutput output) {
		Watched first = owner();
		first.broken = true;
		Watched next = start("b");
		drain();
		awaitBlocked("@OnShardSnapshot fails on its owner");
		assertThat(details(0).get("blockedStates").toString()).contains("sessions/0: @OnShardSnapshot fails");
		assertThat(output).contains("A restart would lose the state");
		first.broken = false;
		awaitAdded(next);
		assertThat(next.sessions.get("0")).isEqualTo(Map.of("old", LARGE));
		assertThat(details(1)).containsEntry("blockedStates", List.of());
	}

	@Test
	void snapshotThatTheNextOwnerCannotLoadKeepsTheShard() {
		owner();
		Watched next = start("b");
		next.preparing = () -> {
			throw new IllegalStateException("another format");
		};
		drain();
		awaitBlocked("@OnShardPrepare fails");
		this.contexts.get(1).close();
	}

	@Test
	@Tag("full")
	void unreachableOwnerKeepsTheShardAndLeavesItsStateInTheStoreWhenItStops(@TempDir Path store) {
		owner("--sm.shards.state-store=" + store);
		Watched next = start("b", "--sm.shards.state-store=" + store);
		this.contexts.get(0).getBean(StateServer.class).close();
		drain();
		awaitBlocked("its owner is not reachable");
		this.contexts.get(0).close();
		awaitAdded(next);
		assertThat(next.sessions.get("0")).isEqualTo(Map.of("old", LARGE));
		assertThat(details(1)).containsEntry("lostStates", List.of());
	}

	@Test
	void strangerGetsNoSnapshot() throws Exception {
		Watched first = owner();
		URI states = this.contexts.get(0).getBean(StateServer.class).get();
		for (String token : List.of("x", "00", "00".repeat(60))) {
			HttpRequest request = HttpRequest.newBuilder(states)
				.header("Authorization", "Bearer " + token)
				.POST(HttpRequest.BodyPublishers.noBody())
				.build();
			assertThat(HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).statusCode())
				.isEqualTo(404);
		}
		assertThat(first.snapshots).hasValue(0);
	}

	private void awaitBlocked(String reason) {
		await().untilAsserted(() -> assertThat(manager().describe().shards().get(0).reason())
			.contains("its state cannot be handed over"));
		assertThat(details(1).get("blockedStates").toString()).contains(reason);
		assertThat(manager().held("0")).isPresent();
	}

	private Map<String, Object> details(int instance) {
		return this.contexts.get(instance).getBean(ShardStates.class).details();
	}

	private ShardManager manager() {
		return this.contexts.get(0).getBean(ShardManager.class);
	}

	private void drain() {
		manager().drain("a");
	}

	private void awaitAdded(Watched handler) {
		ShardManager last = this.contexts.get(this.contexts.size() - 1).getBean(ShardManager.class);
		await().until(() -> handler.calls.stream().anyMatch((call) -> call.startsWith("add"))
				&& last.describe().shards().get(0).state() == ShardState.HELD);
	}

	private static ConditionFactory await() {
		return Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(30));
	}

	private Watched owner(String... arguments) {
		Watched handler = start("a", arguments);
		awaitAdded(handler);
		handler.put("0", "old", LARGE);
		return handler;
	}

	private Watched start(String id, String... arguments) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.properties("spring.application.name=sessions", "spring.main.banner-mode=off", "server.address=127.0.0.1",
					"sm.shards.count=1", "sm.participant.id=" + id, "sm.coordination.prefix=" + this.prefix)
			.run(arguments);
		this.contexts.add(context);
		return context.getBean(Watched.class);
	}

	@ShardHandler
	static class Watched extends SessionShards {

		final List<String> calls = new CopyOnWriteArrayList<>();

		final AtomicInteger snapshots = new AtomicInteger();

		final AtomicInteger failingAdds = new AtomicInteger();

		volatile Runnable preparing = () -> {
		};

		volatile boolean broken;

		@Override
		synchronized Map<String, String> snapshot(String shard) {
			Assert.state(!this.broken, "planted");
			this.snapshots.incrementAndGet();
			return super.snapshot(shard);
		}

		@Override
		void prepare(String shard, @Nullable Map<String, String> snapshot) {
			this.preparing.run();
			super.prepare(shard, snapshot);
			this.calls.add("prepare " + new TreeSet<>(this.sessions.get(shard).keySet()));
		}

		@Override
		void add(String shard, @Nullable Map<String, String> changes) {
			if (this.failingAdds.getAndDecrement() > 0) {
				this.sessions.get(shard).clear();
				throw new IllegalStateException("planted");
			}
			super.add(shard, changes);
			this.calls.add("add " + changes);
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	@Import(Watched.class)
	static class Application {

	}

}
