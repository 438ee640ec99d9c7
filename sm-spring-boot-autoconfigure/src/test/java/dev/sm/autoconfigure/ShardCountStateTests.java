package dev.sm.autoconfigure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.CountedShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.state.ShardStates;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.shard.ShardSpec;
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

import static org.assertj.core.api.Assertions.assertThat;

/** State in real applications whose number of fixed shards changes. */
@Tag("full")
@Timeout(180)
class ShardCountStateTests {

	private static final int KEYS = 60;

	private final List<ConfigurableApplicationContext> running = new ArrayList<>();

	private String prefix = "/" + UUID.randomUUID();

	private String store = "";

	private int starts;

	@AfterEach
	void stopAll() {
		while (!this.running.isEmpty()) {
			stopOldest();
		}
	}

	@Test
	void keyedStateFollowsItsKeysThroughRollingRestarts() {
		start(Notes.class, 4);
		write(0);
		int round = 0;
		for (int count : List.of(9, 4)) {
			int old = this.running.size();
			start(Notes.class, count);
			start(Notes.class, count);
			for (int i = 0; i < old; i++) {
				stopOldest();
			}
			awaitShards(count);
			check(round++);
			this.running.forEach((each) -> assertThat(each.getBean(ShardManager.class).held()).allSatisfy((shard) -> {
				RetiredShards retired = ((CountedShard) shard).retired();
				assertThat(retired.count()).isEqualTo((count == 9) ? 4 : 9);
				assertThat(retired.lastEpoch()).isPositive().isLessThan(shard.epoch());
			}));
			write(round);
		}
	}

	@Test
	void keyedStateThatIsDeclaredAfterTheStartFollowsItsKeysToo() {
		start(Stateless.class, 4);
		awaitShards(4);
		write(0);
		start(Stateless.class, 9);
		stopOldest();
		awaitShards(9);
		check(0);
	}

	@Test
	void keyedStateFollowsItsKeysFromTheStateStore(@TempDir Path directory) {
		this.store = directory.toString();
		start(Notes.class, 4);
		write(0);
		stopAll();
		start(Notes.class, 9);
		awaitShards(9);
		check(0);
		await().until(() -> bytes(directory.resolve("_notes")) < 1000);
		write(1);
		stopAll();
		// a coordination store that has lost its data
		this.prefix = "/" + UUID.randomUUID();
		start(Notes.class, 4);
		awaitShards(4);
		check(1);
		stopAll();
	}

	@Test
	void numberStaysForTheStateOfAHandler(@TempDir Path directory) {
		this.store = directory.toString();
		start(Whole.class, 2);
		Map<String, String> states = this.running.get(0).getBean(Whole.class).states;
		await().until(() -> states.size() == 2);
		states.replaceAll((id, none) -> "of " + id);
		start(Whole.class, 3);
		stopOldest();
		checkRefused();
		stopAll();
		this.prefix = "/" + UUID.randomUUID();
		start(Whole.class, 3);
		checkRefused();
		stopAll();
	}

	@Test
	void shardThatIsRemovedAndAddedAtOnceStartsAnew() {
		start(Whole.class, 0);
		ShardManager manager = this.running.get(0).getBean(ShardManager.class);
		Map<String, String> states = this.running.get(0).getBean(Whole.class).states;
		for (int round = 0; round < 5; round++) {
			manager.add(ShardSpec.of("feed"));
			await().until(() -> states.replace("feed", "", "old"));
			manager.remove("feed");
			assertThat(states).isEmpty();
		}
	}

	private void checkRefused() {
		ConfigurableApplicationContext only = this.running.get(0);
		awaitShards(2);
		await().untilAsserted(
				() -> assertThat(only.getBean(Whole.class).states).isEqualTo(Map.of("0", "of 0", "1", "of 1")));
		assertThat(Objects.requireNonNull(only.getBean(ShardManager.class).describe().fixedShards()).waitsFor())
			.contains("Set 'sm.shards.count' back to 2");
	}

	/** Some states are too large for the coordination store, and some keys go. */
	private static @Nullable String value(int key, int round) {
		return (key % 5 == round) ? null
				: key + " in round " + round + "x".repeat((key == 7 || key == 8) ? 300_000 : 0);
	}

	private void write(int round) {
		for (int i = 0; i < KEYS; i++) {
			int key = i;
			atOwner((notes) -> notes.update("k" + key, (old) -> value(key, round)));
		}
	}

	private void check(int round) {
		for (int i = 0; i < KEYS; i++) {
			int key = i;
			atOwner((notes) -> assertThat(Objects.equals(notes.get("k" + key), value(key, round))).as("k" + key)
				.isTrue());
		}
		this.running.forEach((context) -> assertThat(context.getBean(ShardStates.class).details())
			.containsEntry("lostStates", List.of()));
	}

	private void atOwner(Consumer<KeyedState<String>> action) {
		await().until(() -> this.running.stream().anyMatch((context) -> {
			try {
				action.accept(context.getBean(KeyedStates.class).inMemory("notes", String.class));
				return true;
			}
			catch (ShardNotHeldException ex) {
				return false;
			}
		}));
	}

	private void awaitShards(int count) {
		List<ShardManager> managers = this.running.stream().map((each) -> each.getBean(ShardManager.class)).toList();
		await().until(() -> managers.stream().allMatch((manager) -> manager.fixedShards().orElse(0) == count)
				&& managers.stream().mapToInt((manager) -> manager.held().size()).sum() == count);
	}

	private static long bytes(Path directory) throws IOException {
		try (Stream<Path> files = Files.walk(directory)) {
			return files.filter(Files::isRegularFile).mapToLong((file) -> file.toFile().length()).sum();
		}
	}

	private void start(Class<?> bean, int count) {
		this.running.add(new SpringApplicationBuilder(Worker.class, bean).web(WebApplicationType.NONE)
			.properties("server.address=127.0.0.1", "spring.application.name=notes", "spring.main.banner-mode=off",
					"sm.shards.count=" + count, "sm.participant.id=p" + this.starts++,
					"sm.coordination.prefix=" + this.prefix, "sm.shards.state-store=" + this.store)
			.run());
	}

	private void stopOldest() {
		this.running.remove(0).close();
	}

	private static ConditionFactory await() {
		return Awaitility.await()
			.atMost(Duration.ofSeconds(60))
			.pollDelay(Duration.ZERO)
			.pollInSameThread()
			.ignoreExceptionsMatching((ex) -> ex instanceof IOException || ex instanceof UncheckedIOException);
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Worker {

	}

	static class Notes {

		Notes(KeyedStates states) {
			states.inMemory("notes", String.class);
		}

	}

	@ShardHandler
	static class Stateless {

	}

	@ShardHandler
	static class Whole {

		final Map<String, String> states = new ConcurrentHashMap<>();

		@OnShardAdd
		void add(Shard shard, @Nullable String state) {
			this.states.put(shard.id(), (state != null) ? state : "");
		}

		@OnShardDrop
		String drop(Shard shard) {
			return this.states.remove(shard.id());
		}

	}

}
