package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.manager.ShardManager;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Calls and listeners while an application's runners have not finished. */
@Timeout(120)
@Tag("full")
class StartupTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(60);

	private static final List<Integer> invoices = new CopyOnWriteArrayList<>();

	private static final Map<String, Consumer<ConfigurableApplicationContext>> runners = new ConcurrentHashMap<>();

	private final Instances instances = new Instances();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();

	private final String database = "jdbc:h2:mem:" + UUID.randomUUID();

	@AfterEach
	void stop() {
		this.loaded.complete(true);
		this.instances.close();
		this.threads.shutdown();
		invoices.clear();
	}

	private ConfigurableApplicationContext start(String id, Consumer<ConfigurableApplicationContext> runner,
			String... properties) {
		runners.put(id, runner);
		return this.instances.start(id, List.of(Application.class, Shop.class),
				Stream
					.concat(Stream.of("database=" + this.database, "sm.coordination.type=local"), Stream.of(properties))
					.toArray(String[]::new));
	}

	/** Returns an instance whose runner waits until the test lets it load its price. */
	private ConfigurableApplicationContext startLoading(String id) {
		CompletableFuture<ConfigurableApplicationContext> loading = new CompletableFuture<>();
		this.threads.execute(() -> start(id, (context) -> {
			loading.complete(context);
			this.loaded.join();
			load(context);
		}));
		return loading.join();
	}

	private static void load(ConfigurableApplicationContext instance) {
		instance.getBean(Shop.class).load();
	}

	private static List<Integer> quotes(ConfigurableApplicationContext instance) {
		return IntStream.range(0, 30).mapToObj((i) -> instance.getBean(Shop.class).quote("key" + i)).toList();
	}

	@Test
	void anInstanceThatIsStartingLeavesAllWorkToOneThatIsReady() {
		ConfigurableApplicationContext ready = start("ready", StartupTests::load);
		ConfigurableApplicationContext loading = startLoading("loading");
		await().atMost(TIMEOUT).until(() -> ready.getBean(ShardManager.class).describe().participants().size() == 2);
		IntStream.range(0, 30).forEach((i) -> ready.getBean(Shop.class).invoice("key" + i));
		await().atMost(TIMEOUT).until(() -> invoices.size() == 30);
		assertThat(invoices).containsOnly(450);
		assertThat(quotes(ready)).containsOnly(450);
		assertThat(quotes(loading)).containsOnly(450);
		assertThat(loading.getBean(ShardManager.class).held()).isEmpty();
		this.loaded.complete(true);
		Instances.awaitEven(ready, loading);
	}

	@Test
	void theOnlyInstanceRunsItsOwnCallsButNoneOfAnotherAndNoListener() {
		ConfigurableApplicationContext only = startLoading("only");
		only.getBean(Shop.class).invoice("key");
		assertThat(quotes(only)).containsOnly(0);
		ConfigurableApplicationContext client = start("client", StartupTests::load, "sm.participant.enabled=false",
				"sm.calls.timeout=1s");
		await().atMost(TIMEOUT)
			.untilAsserted(() -> assertThatExceptionOfType(OwnerUnavailableException.class)
				.isThrownBy(() -> client.getBean(Shop.class).quote("key"))
				.withMessageContaining("still starting"));
		this.loaded.complete(true);
		await().atMost(TIMEOUT).until(() -> !invoices.isEmpty());
		assertThat(invoices).containsExactly(450);
	}

	@Test
	void runnersThatStartTogetherNeitherWaitForEachOtherNorCallOneThatIsLoading() {
		CompletableFuture<ConfigurableApplicationContext> slow = new CompletableFuture<>();
		CompletableFuture<List<Integer>> ofFast = new CompletableFuture<>();
		CompletableFuture<List<Integer>> ofSlow = new CompletableFuture<>();
		this.threads.execute(() -> start("slow", (context) -> {
			slow.complete(context);
			this.loaded.join();
			load(context);
			ofSlow.complete(quotes(context));
			ofFast.join();
		}));
		slow.join();
		start("fast", (context) -> {
			load(context);
			Instances.awaitEven(context, slow.join());
			assertThat(quotes(context)).as("while the other is loading").containsOnly(450);
			this.loaded.complete(true);
			Instances.awaitEven(context, slow.join());
			ofFast.complete(quotes(context));
			assertThat(ofSlow.join()).containsOnly(450);
		});
		assertThat(ofFast.join()).containsOnly(450);
	}

	@Import(DatabaseBeans.class)
	static class Application {

		@Bean
		ApplicationRunner runner(ConfigurableApplicationContext context, @Value("${sm.participant.id}") String id) {
			return (arguments) -> runners.remove(id).accept(context);
		}

	}

	static class Shop {

		private final Inbox<String> inbox;

		private volatile int price;

		Shop(Inboxes inboxes) {
			this.inbox = inboxes.atLeastOnce("invoices", String.class, (delivery) -> invoices.add(this.price));
		}

		void load() {
			this.price = 450;
		}

		void invoice(String customer) {
			this.inbox.send(customer, "tea");
		}

		int quote(@ShardKey String customer) {
			return this.price;
		}

	}

}
