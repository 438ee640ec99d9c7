package dev.sm.autoconfigure;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.env.Environment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

/**
 * The order of a graceful shutdown, as probes see it: readiness goes down, the stop delay
 * passes, shards are handed off, and the web server closes last.
 */
@Timeout(60)
@Tag("full")
class GracefulShutdownTests {

	private static final int SHARDS = 4;

	private static final HttpClient client = HttpClient.newHttpClient();

	private final Journal journal = new Journal(new CopyOnWriteArrayList<>(), new CopyOnWriteArrayList<>());

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	@AfterEach
	void close() {
		this.instances.forEach(ConfigurableApplicationContext::close);
	}

	@Test
	void readinessGoesDownFirstAndTheWebServerClosesLast() {
		ConfigurableApplicationContext first = start("p1");
		ConfigurableApplicationContext second = start("p2");
		awaitBalance(first, second);
		int port = port(first.getEnvironment());
		first.close();
		assertThat(this.journal.drops()).extracting(Drop::readiness, Drop::liveness)
			.hasSize(SHARDS / 2)
			.containsOnly(tuple(503, 200));
		assertThat(held(second)).isEqualTo(SHARDS);
		assertThat(WebLifecycleTests.isOpen(port)).isFalse();
	}

	@Test
	void nextOwnerPreparesAShardBeforeItsOwnerDropsIt() {
		ConfigurableApplicationContext first = start("p1");
		awaitBalance(first, start("p2"));
		first.close();
		assertThat(this.journal.drops()).hasSize(SHARDS / 2).allMatch(Drop::prepared);
	}

	/** Checks only a lower bound, which a slow machine cannot break. */
	@Test
	void handoffBeginsOnlyAfterTheStopDelay() {
		Duration delay = Duration.ofSeconds(1);
		ConfigurableApplicationContext instance = start("p1", "sm.participant.stop-delay=" + delay);
		await().until(() -> held(instance) == SHARDS);
		CompletableFuture<Long> notReadyAtNanos = new CompletableFuture<>();
		instance.addApplicationListener(onReadiness((state) -> notReadyAtNanos.complete(System.nanoTime())));
		instance.close();
		assertThat(notReadyAtNanos).isDone();
		assertThat(this.journal.drops()).extracting((drop) -> Duration.ofNanos(drop.atNanos() - notReadyAtNanos.join()))
			.hasSize(SHARDS)
			.allSatisfy((elapsed) -> assertThat(elapsed).isGreaterThanOrEqualTo(delay));
	}

	@Test
	void readinessGoesDownWithoutAWebServerToo() {
		List<ReadinessState> states = new CopyOnWriteArrayList<>();
		application("p1").web(WebApplicationType.NONE).listeners(onReadiness(states::add)).run().close();
		assertThat(states).containsExactly(ReadinessState.ACCEPTING_TRAFFIC, ReadinessState.REFUSING_TRAFFIC);
	}

	@Test
	void readinessStaysDownIfTheShutdownBeginsDuringStartup() {
		ConfigurableApplicationContext instance = application("p1").web(WebApplicationType.NONE)
			.sources(ShutdownDuringStartup.class)
			.run();
		ShutdownDuringStartup shutdown = instance.getBean(ShutdownDuringStartup.class);
		try {
			assertThat(instance.getBean(ApplicationAvailability.class).getReadinessState())
				.isEqualTo(ReadinessState.REFUSING_TRAFFIC);
		}
		finally {
			shutdown.finish();
		}
	}

	@Test
	void stopDelayMustBeShorterThanTheTimeoutOfAShutdownPhase() {
		assertThatRuntimeException()
			.isThrownBy(
					() -> start("p1", "sm.participant.stop-delay=5s", "spring.lifecycle.timeout-per-shutdown-phase=5s"))
			.withRootCauseInstanceOf(StartFailureException.class)
			.withStackTraceContaining("'sm.participant.stop-delay' must be less than 5s, which is "
					+ "'spring.lifecycle.timeout-per-shutdown-phase' (was '5s')");
	}

	private SpringApplicationBuilder application(String id) {
		return new SpringApplicationBuilder(Application.class)
			.initializers((context) -> context.getBeanFactory().registerSingleton("journal", this.journal))
			.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
					"spring.application.name=graceful-shutdown", "sm.coordination.prefix=/graceful-shutdown",
					"sm.participant.id=" + id, "sm.shards.count=" + SHARDS, "spring.cloud.consul.enabled=false",
					"management.endpoint.health.probes.enabled=true");
	}

	private ConfigurableApplicationContext start(String id, String... properties) {
		ConfigurableApplicationContext instance = application(id).properties(properties).run();
		this.instances.add(instance);
		return instance;
	}

	/** Waits until both hold half of the shards, and forgets the moves so far. */
	private void awaitBalance(ConfigurableApplicationContext first, ConfigurableApplicationContext second) {
		await().until(() -> held(first) == SHARDS / 2 && held(second) == SHARDS / 2);
		this.journal.prepared().clear();
		this.journal.drops().clear();
	}

	private static ApplicationListener<AvailabilityChangeEvent<?>> onReadiness(Consumer<ReadinessState> action) {
		return (event) -> {
			if (event.getState() instanceof ReadinessState state) {
				action.accept(state);
			}
		};
	}

	private static int held(ConfigurableApplicationContext context) {
		return context.getBean(ShardManager.class).held().size();
	}

	/** Returns the port of the web server, or 0 if there is none. */
	private static int port(Environment environment) {
		return environment.getProperty("local.server.port", Integer.class, 0);
	}

	/** Returns the HTTP status of a probe, or 0 if the port is closed. */
	private static int status(int port, String group) {
		if (port == 0) {
			return 0;
		}
		HttpRequest request = HttpRequest
			.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/health/" + group))
			.build();
		try {
			return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
		}
		catch (IOException ex) {
			return 0;
		}
		catch (InterruptedException ex) {
			throw new AssertionError(ex);
		}
	}

	/**
	 * What the handlers of all instances have seen.
	 *
	 * @param prepared the ids of the shards that have been prepared
	 */
	record Journal(List<String> prepared, List<Drop> drops) {
	}

	/**
	 * What an instance has seen while it dropped a shard.
	 *
	 * @param prepared whether the next owner had already prepared the shard
	 * @param readiness the HTTP status of the instance's readiness probe
	 * @param liveness the HTTP status of its liveness probe
	 */
	record Drop(long atNanos, boolean prepared, int readiness, int liveness) {
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Handler.class)
	static class Application {

	}

	/** Begins a shutdown before the application is ready, and blocks it immediately. */
	static class ShutdownDuringStartup implements CommandLineRunner, ApplicationListener<ContextClosedEvent> {

		private final ConfigurableApplicationContext context;

		private final CompletableFuture<Void> begun = new CompletableFuture<>();

		private final CompletableFuture<Void> mayContinue = new CompletableFuture<>();

		ShutdownDuringStartup(ConfigurableApplicationContext context) {
			this.context = context;
		}

		@Override
		public void run(String... arguments) {
			Thread.ofPlatform().start(this.context::close);
			this.begun.join();
		}

		@Override
		public void onApplicationEvent(ContextClosedEvent event) {
			this.begun.complete(null);
			this.mayContinue.join();
		}

		void finish() {
			this.mayContinue.complete(null);
			await().until(() -> !this.context.isActive());
		}

	}

	@ShardHandler
	static class Handler {

		private final Environment environment;

		private final Journal journal;

		Handler(Environment environment, Journal journal) {
			this.environment = environment;
			this.journal = journal;
		}

		@OnShardPrepare
		void prepare(Shard shard) {
			this.journal.prepared().add(shard.id());
		}

		@OnShardAdd
		void add(Shard shard) {
		}

		@OnShardDrop
		void drop(Shard shard) {
			int port = port(this.environment);
			this.journal.drops()
				.add(new Drop(System.nanoTime(), this.journal.prepared().contains(shard.id()),
						status(port, "readiness"), status(port, "liveness")));
		}

	}

}
