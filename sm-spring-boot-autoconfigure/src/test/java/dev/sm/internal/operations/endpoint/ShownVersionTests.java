package dev.sm.internal.operations.endpoint;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolMigrations;
import dev.sm.event.MigrationPhase;
import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.operations.operator.MigrationView;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.RequestFailedException;
import dev.sm.storage.MigrationCommand;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A request for a migration applies only to the state that its sender has seen.
 */
class ShownVersionTests {

	private static final Map<String, Integer> WEIGHTS = Map.of("n1", 100);

	@ParameterizedTest
	@ValueSource(strings = { "plan", "begin", "end", "abort" })
	void aRequestForAnEarlierMigrationIsRejected(String action) {
		try (Pools pools = new SwitchedNodes().open(CacheListener.NONE,
				PoolSettingsBuilder.named("default").node(NodeSettingsBuilder.of("n1", "switched:", 100)).build())) {
			OperatorRequest request = new OperatorRequest("ada", Source.CONSOLE, action, Map.of("pool", "default",
					"nodes", "n1=50", "mode", "active", "version", version(MigrationPhase.RUN, 1, WEIGHTS)));
			assertThatExceptionOfType(RequestFailedException.class)
				.isThrownBy(() -> OperatorServices.ofPools(pools, pools.migrations())
					.execute(request, List.of(action), (role) -> true))
				.withMessageContaining("has changed since it was shown. No migration is running");
		}
	}

	@Test
	void aRequestIsRejectedIfAnotherOperatorIsFasterWhileItIsChecked() {
		ScriptedNodes nodes = new ScriptedNodes();
		try (Pools pools = TestPools.open(ScriptedNodes.settings(2, 60_000), nodes)) {
			PoolMigrations migrations = pools.migrations();
			OperatorRequest request = new OperatorRequest("ada", Source.CONSOLE, "begin", Map.of("pool", "p", "nodes",
					"n1=50", "mode", "active", "version", MigrationView.versionOf(migrations.status("p"))));
			AtomicBoolean first = new AtomicBoolean(true);
			nodes.script("n1", (command) -> {
				if (command instanceof MigrationCommand.CloseConnections && first.getAndSet(false)) {
					migrations.begin("p", Map.of("n2", 100), MigrationMode.PASSIVE);
					await().until(() -> migrations.status("p").step() == MigrationPhase.RUN);
					migrations.end("p");
				}
				return null;
			});
			assertThatExceptionOfType(RequestFailedException.class)
				.isThrownBy(() -> OperatorServices.ofPools(pools, migrations)
					.execute(request, List.of("begin"), (role) -> true))
				.withMessageContaining("has changed since it was shown");
		}
	}

	@Test
	void onlyAnotherMigrationOrOtherWeightsChangeTheVersion() {
		assertThat(version(MigrationPhase.AWARE, 1, WEIGHTS))
			.isEqualTo(version(MigrationPhase.RUN, 1, Map.of("n1", 100, "n2", 0)))
			.isNotEqualTo(version(MigrationPhase.AWARE, 2, WEIGHTS))
			.isNotEqualTo(version(MigrationPhase.AWARE, 1, Map.of("n1", 50)));
	}

	private static String version(MigrationPhase phase, long startedAtEpochMillis, Map<String, Integer> to) {
		return MigrationView.versionOf(new MigrationStatus(phase, MigrationMode.ACTIVE, Map.of(), to, 0, null, 0,
				Instant.ofEpochMilli(startedAtEpochMillis), null, false));
	}

}
