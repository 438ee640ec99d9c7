package dev.sm.autoconfigure;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplate;
import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.ShardManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.MapPropertySource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What a running application makes of settings as people type them. */
@ExtendWith(OutputCaptureExtension.class)
class TypedSettingsTests {

	private static final String POOL = "sm.cache.pools.default.";

	private final Map<String, Object> properties = new HashMap<>(Map.of("sm.coordination.prefix",
			"/" + UUID.randomUUID(), "spring.application.name", "shop", "sm.shards.count", 1));

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withInitializer((context) -> context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("typed", this.properties)));

	@ParameterizedTest
	@ValueSource(strings = { "shop ", "shop\t", "shop\r" })
	void spaceAfterTheNameMakesNoOtherService(String name, CapturedOutput output) {
		this.properties.putAll(Map.of("spring.application.name", name, "sm.calls.timeout", "5s "));
		this.runner.withBean(Handler.class)
			.run((context) -> assertThat(context.getBean(ShardManager.class).service()).isEqualTo("shop"));
		assertThat(output).doesNotContain("Unknown property");
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.application.name", "sm.service" })
	void serviceThatIsStoredWithItsSpaceIsNotLeftBehind(String key) {
		ApplicationContextRunner instance = this.runner.withBean(PlainHandler.class);
		this.properties.put("sm.service", "\"shop \"");
		instance.run((old) -> {
			assertThat(old.getBean(ShardManager.class).service()).isEqualTo("shop ");
			this.properties.remove("sm.service");
			this.properties.put(key, "shop ");
			assertRejected(instance, "'sm.service=\"shop \"'");
		});
	}

	@Test
	void poolThatIsStoredWithItsSpaceIsNotLeftBehind() {
		this.properties.putAll(Map.of(POOL + "nodes.n.url", "memory:", POOL + "key-prefix", "\"orders: \""));
		this.runner.run((old) -> {
			old.getBean(ShardedTemplate.class).set("key", "value");
			this.properties.put(POOL + "key-prefix", "orders: ");
			assertRejected(this.runner, "'" + POOL + "key-prefix=\"orders: \"'");
		});
	}

	@Test
	void spacesAroundANameOfStoredDataAreReported(CapturedOutput output) {
		this.properties.put("sm.coordination.fence-suffix", "-eu ");
		this.runner.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("sm drops the spaces around 'sm.coordination.fence-suffix'");
	}

	@Test
	void refreshReadsValuesAsTheStartupDoes() {
		this.properties.putAll(Map.of(POOL + "nodes.n.url", "memory:", POOL + "timeout", "2s"));
		this.runner.run((context) -> {
			PoolRefresh refresh = context.getBean(PoolRefresh.class);
			this.properties.putAll(Map.of(POOL + "nodes.n.url", "memory: ", POOL + "timeout", "2s "));
			assertThat(refresh.refresh().get("default").result()).isEqualTo(PoolRefresh.Result.UNCHANGED);
			this.properties.put(POOL + "timeout", "2");
			assertThatExceptionOfType(StartFailureException.class).isThrownBy(refresh::refresh)
				.withMessageContaining("must have a unit");
		});
	}

	@ParameterizedTest
	@CsvSource({ "fnv1a_64, false, red blue amber green", "fnv1a_64, true, red blue amber green",
			"crc32a, false, red blue amber green", "crc32a, true, red green blue amber",
			"java_abs, true, red green blue amber" })
	void moduloNumbersNodesAsTheClientOfItsHashDoes(String hash, boolean indexes, String order) {
		this.properties.putAll(Map.of(POOL + "continuum", "modulo", POOL + "hash", hash));
		List<String> labels = List.of("red", "green", "blue", "amber");
		for (int i = 0; i < labels.size(); i++) {
			String node = POOL + "nodes.n" + i;
			this.properties.putAll(Map.of(node + ".url", "memory:", node + ".weight", 1, node + ".label", labels.get(i),
					node + ".index", indexes ? i : ""));
		}
		ContinuumSpec spec = ContinuumSpec.of("modulo").hash(hash);
		for (String label : order.split(" ", -1)) {
			spec = spec.with("n" + labels.indexOf(label), 1);
		}
		Continuum client = Continuum.of(spec);
		this.runner.run((context) -> assertThat(IntStream.range(0, 100).mapToObj((i) -> "key:" + i))
			.allSatisfy((key) -> assertThat(context.getBean(ShardedTemplate.class).nodeFor(key))
				.isEqualTo(client.nodeFor(key))));
	}

	private static void assertRejected(ApplicationContextRunner runner, String remedy) {
		runner.run((context) -> assertThat(context).getFailure()
			.rootCause()
			.isInstanceOfSatisfying(StartFailureException.class, (ex) -> assertThat(ex.getAction()).contains(remedy)));
	}

	@ShardHandler
	static class PlainHandler {

		@OnShardAdd
		void add() {
		}

	}

	@ShardHandler("${spring.application.name}")
	static class Handler extends PlainHandler {

	}

}
