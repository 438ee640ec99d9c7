package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.cache.Placement;
import dev.sm.cache.PoolDescription;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.PoolsBuilder;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.offset;
import static org.awaitility.Awaitility.await;

/**
 * Pools and what they are made of.
 */
class PoolsTests {

	private static final LocalCoordinationStore STORE = LocalCoordinationStore.shared("test-pools");

	@Test
	void poolsAreFoundByName() {
		PoolSettings other = PoolSettingsBuilder.named("other")
			.node(NodeSettingsBuilder.of("n1", "memory:", 1))
			.build();
		try (Pools pools = TestPools.builder().pools(List.of(TestPools.memory(1), other)).build()) {
			assertThat(pools.names()).containsExactly("p", "other");
			assertThat(pools.get("other").name()).isEqualTo("other");
			assertThatIllegalArgumentException().isThrownBy(() -> pools.get("nobody"))
				.withMessageContainingAll("'nobody'", "other, p");
		}
	}

	@Test
	void anotherPrefixOrTypeIsRefusedWhileAnInstanceRuns() {
		String prefix = "/" + UUID.randomUUID();
		PoolSettings changed = TestPools.memory(1);
		try (Pools first = instance(prefix, TestPools.memory(1, (pool) -> pool.keyPrefix("app|"))).build()) {
			awaitDescribed(prefix, first);
			for (PoolSettings other : List.of(changed,
					TestPools.memory(1, (pool) -> pool.keyPrefix("app|").type(PoolSettings.Type.REPLICATED)))) {
				assertThatExceptionOfType(InvalidPoolException.class).isThrownBy(instance(prefix, other)::build)
					.withMessageContaining("sharded with key-prefix 'app|' on [n1] in the running instance");
			}
			instance(prefix, changed).application("other").build().close();
		}
		instance(prefix, changed).build().close();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void anotherAddressOfANodeIsLogged(CapturedOutput output) {
		String prefix = "/" + UUID.randomUUID();
		String url = "memory:" + UUID.randomUUID();
		try (Pools first = instance(prefix, TestPools.settings(List.of(url, "memory:"), (pool) -> pool)).build();
				Pools second = instance(prefix, TestPools.settings(List.of(url, "memory:moved"), (pool) -> pool))
					.build()) {
			assertThat(second.names()).isEqualTo(first.names());
			await().untilAsserted(() -> assertThat(output).contains("other addresses for [n2]"));
		}
	}

	private static PoolsBuilder instance(String prefix, PoolSettings pool) {
		return TestPools.builder().coordinationStore(STORE, prefix, Duration.ofSeconds(10)).pools(List.of(pool));
	}

	private static void awaitDescribed(String prefix, Pools pools) {
		String root = PoolNames.of(prefix, pools.names().iterator().next()).instances("application");
		await().until(() -> !STORE.list(root).toCompletableFuture().join().entries().isEmpty());
	}

	@Test
	void nodesAreKnownToBeDownBeforeAnybodyUsesThem() {
		SwitchedNodes nodes = new SwitchedNodes();
		nodes.down.add("n2");
		try (Pools pools = nodes.open(CacheListener.NONE,
				TestPools.settings(List.of("switched:", "switched:"), (pool) -> pool))) {
			await().untilAsserted(
					() -> assertThat(pools.get("p").describe().nodes()).extracting(PoolDescription.NodeInfo::up)
						.containsExactly(true, false));
		}
	}

	@Test
	void nodesThatDoNotRespondDoNotDelayTheStart() {
		ScriptedNodes nodes = new ScriptedNodes();
		nodes.hang("n1");
		try (Pools pools = TestPools.open(ScriptedNodes.settings(1, 60_000), nodes)) {
			assertThat(pools.names()).containsExactly("p");
			assertThat(nodes.sent(NodeCommand.Ping.class)).hasSize(1);
		}
	}

	@Test
	void warmingUpIsNotReportedAsAnOperation() {
		List<String> reported = new CopyOnWriteArrayList<>();
		SwitchedNodes nodes = new SwitchedNodes();
		try (Pools pools = nodes.open((pool, node, operation, outcome, nanos) -> reported.add(operation),
				TestPools.settings(List.of("switched:"), (pool) -> pool))) {
			pools.get("p").get("k", String.class);
		}
		assertThat(reported).containsExactly("get");
	}

	@Test
	void unknownSchemeIsNamedAndNothingElseOfTheUrl() {
		PoolSettings settings = TestPools.settings(List.of("radis://user:secret@host:1"), (pool) -> pool);
		assertThatExceptionOfType(InvalidPoolException.class).isThrownBy(() -> TestPools.open(settings))
			.satisfies((ex) -> {
				assertThat(ex).hasMessageStartingWith("pool 'p': ");
				assertThat(ex.getAction()).contains("'sm.cache.pools.p.nodes.n1.url'", "'radis'");
				assertThat(ex).hasMessageEndingWith("one of memory");
				assertThat(ex.getMessage()).contains("'radis'", "'n1'", "memory")
					.doesNotContain("secret", "user", "host");
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "user:secret@host", "localhost", ":x", "1x:y" })
	void urlWithoutSchemeIsRefusedWithoutReportingIt(String url) {
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> TestPools.open(TestPools.settings(List.of(url), (pool) -> pool)))
			.withMessageContaining("'n1' has no scheme")
			.satisfies((ex) -> assertThat(ex.getMessage()).doesNotContain("secret", "user", "localhost"));
	}

	@Test
	void keyPrefixMustNotHideTheHashTagsOfKeys() {
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> TestPools.open(TestPools.memory(1, (pool) -> pool.keyPrefix("a{"))))
			.withMessageContaining("hide the keys' own tags");
	}

	@Test
	void unknownAlgorithmIsNamed() {
		assertThatExceptionOfType(InvalidPoolException.class)
			.isThrownBy(() -> TestPools.open(TestPools.memory(1, (pool) -> pool.algorithm("weihgted"))))
			.satisfies((ex) -> {
				assertThat(ex).hasMessageStartingWith("pool 'p': ");
				assertThat(ex).hasMessageContainingAll("'weihgted'", "weighted", "jump");
				assertThat(ex.getAction()).contains("'weighted', the nearest name");
			});
	}

	@Test
	void jumpNeedsAnIndexForEveryNode() {
		PoolSettings settings = PoolSettingsBuilder.named("p")
			.algorithm("jump")
			.node(NodeSettingsBuilder.of("a", "memory:", 1).index(0))
			.node(NodeSettingsBuilder.of("b", "memory:", 1))
			.build();
		assertThatExceptionOfType(InvalidPoolException.class).isThrownBy(() -> TestPools.open(settings))
			.satisfies((ex) -> {
				assertThat(ex).hasMessageStartingWith("pool 'p': ");
				assertThat(ex.getAction()).contains("'sm.cache.pools.p.nodes.b.index'");
				assertThat(ex).hasMessageContaining("'jump'");
			});
	}

	@Test
	void jumpNeedsDifferentIndexes() {
		PoolSettings settings = PoolSettingsBuilder.named("p")
			.algorithm("jump")
			.node(NodeSettingsBuilder.of("a", "memory:", 1).index(1))
			.node(NodeSettingsBuilder.of("b", "memory:", 1).index(1))
			.build();
		assertThatExceptionOfType(InvalidPoolException.class).isThrownBy(() -> TestPools.open(settings))
			.withMessageContainingAll("'a'", "'b'", "'index' 1");
	}

	@Test
	void jumpPlacesByIndexWhateverTheOrderOfTheNodes() {
		NodeSettingsBuilder first = NodeSettingsBuilder.of("a", "memory:", 1).index(0);
		NodeSettingsBuilder second = NodeSettingsBuilder.of("b", "memory:", 1).index(1);
		PoolSettings there = PoolSettingsBuilder.named("p").algorithm("jump").node(first).node(second).build();
		PoolSettings back = PoolSettingsBuilder.named("p").algorithm("jump").node(second).node(first).build();
		try (Pools one = TestPools.open(there); Pools two = TestPools.open(back)) {
			for (int i = 0; i < 100; i++) {
				assertThat(one.get("p").nodeFor("k" + i)).isEqualTo(two.get("p").nodeFor("k" + i));
			}
		}
	}

	@Test
	void nodesArePlacedByTheirLabelsAndNamedByTheirIds() {
		PoolSettings labelled = PoolSettingsBuilder.named("p")
			.node(NodeSettingsBuilder.of("x", "memory:", 100).label("n1"))
			.node(NodeSettingsBuilder.of("y", "memory:", 100).label("n2"))
			.build();
		try (Pools plain = TestPools.open(TestPools.memory(2)); Pools pools = TestPools.open(labelled)) {
			for (int i = 0; i < 100; i++) {
				boolean first = plain.get("p").nodeFor("k" + i).equals("n1");
				assertThat(pools.get("p").nodeFor("k" + i)).isEqualTo(first ? "x" : "y");
			}
			assertThat(pools.get("p").explain("k").nodes()).containsExactlyInAnyOrder("x", "y");
		}
	}

	@Test
	void keysAreSharedOutByWeight() {
		PoolSettings settings = PoolSettingsBuilder.named("p")
			.node(NodeSettingsBuilder.of("a", "memory:", 1))
			.node(NodeSettingsBuilder.of("b", "memory:", 3))
			.node(NodeSettingsBuilder.of("c", "memory:", 0))
			.build();
		try (Pools pools = TestPools.open(settings)) {
			PoolDescription description = pools.get("p").describe();
			assertThat(description.name()).isEqualTo("p");
			assertThat(description.algorithm()).isEqualTo("weighted");
			assertThat(description.nodes()).extracting(PoolDescription.NodeInfo::name).containsExactly("a", "b", "c");
			assertThat(description.nodes()).extracting(PoolDescription.NodeInfo::weight).containsExactly(1, 3, 0);
			assertThat(description.nodes().get(1).share()).isCloseTo(0.75, offset(0.01));
			assertThat(description.nodes().get(2).share()).isZero();
		}
	}

	@Test
	void placementIsExplained() {
		try (Pools pools = TestPools.open(TestPools.memory(3, (pool) -> pool.keyPrefix("app:")))) {
			Placement placement = pools.get("p").explain("{user1}.name");
			assertThat(placement.key()).isEqualTo("{user1}.name");
			assertThat(placement.node()).isEqualTo(pools.get("p").nodeFor("{user1}.mail"));
			assertThat(placement.nodes()).containsExactlyInAnyOrder("n1", "n2", "n3").startsWith(placement.node());
			assertThat(placement.why()).containsEntry("placed", "user1").hasSizeGreaterThan(1);
		}
	}

	@Test
	void nodesThatWereOpenedAreClosedIfAnotherCannotBe() {
		ScriptedNodes nodes = new ScriptedNodes();
		PoolSettings settings = TestPools.settings(List.of(ScriptedNodes.URL, "memory:?max-entries=x"), (pool) -> pool);
		assertThatExceptionOfType(InvalidNodeException.class).isThrownBy(() -> TestPools.open(settings, nodes));
		assertThat(nodes.closed()).containsExactly("n1");
	}

	@Test
	void settingsReportNoSecret() {
		NodeSettings node = new NodeSettings("n1", "redis://user:hidden@host", 100, null, null, "user", "hidden", null,
				null, List.of());
		PoolSettings settings = PoolSettingsBuilder.named("p").node(node).build();
		assertThat(settings.toString()).contains("n1", "redis").doesNotContain("hidden", "user");
	}

}
