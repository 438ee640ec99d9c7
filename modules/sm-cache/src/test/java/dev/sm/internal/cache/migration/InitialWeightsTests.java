package dev.sm.internal.cache.migration;

import java.util.Map;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.OnChange;
import dev.sm.internal.cache.PoolSettingsBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Which weights a pool starts with.
 */
class InitialWeightsTests {

	@ParameterizedTest
	@EnumSource
	void equalWeightsStartWithoutWarning(OnChange onChange) {
		InitialWeights decision = InitialWeights.of(settings(onChange), Map.of("n1", 100, "n2", 150));
		assertThat(decision.weights()).isEqualTo(Map.of("n1", 100, "n2", 150));
		assertThat(decision.warnings()).isEmpty();
	}

	@Test
	void storedWeightsAreKeptWithAWarning() {
		InitialWeights decision = InitialWeights.of(settings(OnChange.KEEP), Map.of("n1", 100, "n2", 50));
		assertThat(decision.weights()).isEqualTo(Map.of("n1", 100, "n2", 50));
		assertThat(decision.warnings()).singleElement()
			.asString()
			.contains("'p'", "{n1=100, n2=50}", "{n1=100, n2=150}");
	}

	@Test
	void configuredNodeWithoutStoredWeightHoldsNothing() {
		InitialWeights decision = InitialWeights.of(settings(OnChange.KEEP), Map.of("n1", 100));
		assertThat(decision.weights()).isEqualTo(Map.of("n1", 100, "n2", 0));
		assertThat(decision.warnings()).hasSize(2).last().asString().contains("'n2'", "holds no keys");
	}

	@ParameterizedTest
	@EnumSource
	void storedNodeThatIsNotConfiguredFailsTheStart(OnChange onChange) {
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> InitialWeights.of(settings(onChange), Map.of("n1", 100, "n2", 150, "n3", 1)))
			.withMessageContainingAll("'p'", "'n3'")
			.satisfies((ex) -> assertThat(ex).hasMessageStartingWith("pool 'p': "));
	}

	@Test
	void storedNodeThatHoldsNothingMayGo() {
		Map<String, Integer> stored = Map.of("n1", 100, "n2", 150, "gone", 0);
		assertThat(InitialWeights.of(settings(OnChange.FAIL), stored).weights()).containsOnlyKeys("n1", "n2");
	}

	@Test
	void changedWeightsFailTheStartIfAsked() {
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> InitialWeights.of(settings(OnChange.FAIL), Map.of("n1", 1, "n2", 150)))
			.withMessageContainingAll("stored weights {n1=1, n2=150}", "configured weights {n1=100, n2=150}");
	}

	@Test
	void storedWeightsCountUntilTheMigrationToTheConfiguredOnesBegins() {
		InitialWeights decision = InitialWeights.of(settings(OnChange.MIGRATE), Map.of("n1", 1, "n2", 150));
		assertThat(decision.weights()).containsEntry("n1", 1).containsEntry("n2", 150);
		assertThat(decision.warnings()).isEmpty();
	}

	private static PoolSettings settings(OnChange onChange) {
		return PoolSettingsBuilder.named("p")
			.onChange(onChange)
			.node(NodeSettingsBuilder.of("n1", "memory:", 100))
			.node(NodeSettingsBuilder.of("n2", "memory:", 150))
			.build();
	}

	@Test
	void missingNodeComesWithTheStepsToReplaceIt() {
		PoolSettings pool = PoolSettingsBuilder.named("p")
			.node(NodeSettingsBuilder.of("redis-a", "memory:", 100))
			.build();
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> InitialWeights.requireNodes(pool, Map.of("gone", 100)))
			.satisfies(
					(ex) -> assertThat(ex.getAction()).contains("'sm.cache.pools.p.nodes.gone.url'", "never existed"));
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> InitialWeights.requireNodes(pool, Map.of("redisa", 100)))
			.satisfies((ex) -> assertThat(ex.getAction()).contains("another spelling of the node 'redis-a'",
					"key-prefix"));
	}

}
