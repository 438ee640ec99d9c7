package dev.sm.internal.cache.node;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;

import dev.sm.cache.PartialResultException;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolDescription.NodeState;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What pools do about nodes that do not answer.
 */
class NodeBulkheadTests {

	private static final int MAX_IN_FLIGHT = 32;

	private final ScriptedNodes nodes = new ScriptedNodes();

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final Pools pools = TestPools.builder(this.nodes).listener(new CacheListener() {

		@Override
		public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
		}

		@Override
		public void onEvent(String pool, String node, Event event) {
			NodeBulkheadTests.this.events.add(node + " " + event);
		}

	})
		.pools(List.of(TestPools.settings(List.of("scripted:", "scripted:", "scripted:"),
				(pool) -> pool.timeout(Duration.ofSeconds(20))
					.health(new HealthSettings(3, Duration.ofMillis(20), Duration.ofMillis(100), MAX_IN_FLIGHT)))))
		.build();

	private final ShardedTemplate template = this.pools.get("p");

	private final String key = TestPools.keyOn(this.template, "n2");

	@AfterEach
	void close() {
		this.pools.close();
	}

	@Test
	void nodeThatIsDownIsNotAskedUntilItRespondsToAProbe() {
		this.nodes.down("n2");
		fail(3);
		int sent = this.nodes.sent().size();
		assertThatExceptionOfType(DataAccessResourceFailureException.class)
			.isThrownBy(() -> this.template.get(this.key, String.class))
			.withMessageContainingAll("'n2'", "'p'", "circuit breaker is open", "3 operations in a row");
		assertThat(this.template.async().get(this.key, String.class)).isCompletedExceptionally();
		assertThat(this.nodes.sent()).hasSize(sent);
		assertThat(state()).isEqualTo(NodeState.CIRCUIT_OPEN);
		assertThat(this.template.describe().unserved()).isPositive();
		this.nodes.heal("n2");
		await().until(() -> state() == NodeState.SERVING);
		this.template.set(this.key, "v");
		assertThat(this.template.describe().unserved()).isZero();
		await().untilAsserted(() -> assertThat(this.events).containsExactly("n2 OPENED", "n2 CLOSED"));
	}

	@Test
	void slowOrDeadNodeAffectsOnlyItsOwnKeys() {
		this.nodes.down("n2");
		fail(3);
		this.nodes.hang("n3");
		String slow = TestPools.keyOn(this.template, "n3");
		useAllPermits(slow);
		String healthy = TestPools.keyOn(this.template, "n1");
		assertThat(this.template.async().set(healthy, "v")).isCompleted();
		assertThatExceptionOfType(PartialResultException.class)
			.isThrownBy(() -> this.template.multiGet(List.of(this.key, slow, healthy), String.class))
			.satisfies((ex) -> assertThat(ex.getResults()).containsOnlyKeys(healthy));
	}

	@Test
	void probeByHandClosesToo() {
		this.nodes.down("n2");
		fail(3);
		this.nodes.heal("n2");
		assertThat(this.template.probe().join().nodes()).allMatch(PoolDescription.NodeInfo::up);
		assertThat(state()).isEqualTo(NodeState.SERVING);
	}

	@Test
	void responsesThatSayNoDoNotOpen() {
		this.template.set(this.key, "x");
		for (int i = 0; i < 10; i++) {
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.template.increment(this.key, 1));
		}
		assertThat(state()).isEqualTo(NodeState.SERVING);
	}

	@Test
	void silentNodeGetsNoMoreThanTheLimit() {
		this.nodes.hang("n2");
		useAllPermits(this.key);
		assertThat(this.nodes.sent(NodeCommand.Put.class)).hasSize(MAX_IN_FLIGHT);
	}

	@Test
	void slowNodeHasAllItsPermitsAgainOnceItHasResponded() {
		CompletableFuture<Boolean> response = new CompletableFuture<>();
		this.nodes.script("n2", (command) -> response);
		useAllPermits(this.key);
		response.complete(true);
		this.nodes.hang("n2");
		useAllPermits(this.key);
		assertThat(this.nodes.sent(NodeCommand.Put.class)).hasSize(2 * MAX_IN_FLIGHT);
	}

	@Test
	void failuresWithASuccessBetweenThemDoNotOpen() {
		this.nodes.down("n2");
		fail(2);
		this.nodes.heal("n2");
		this.template.set(this.key, "v");
		this.nodes.down("n2");
		fail(2);
		assertThat(state()).isEqualTo(NodeState.SERVING);
	}

	@Test
	void timeoutsOpen() {
		this.nodes.hang("n2");
		try (Pools impatient = TestPools.open(ScriptedNodes.settings(3, 1), this.nodes)) {
			for (int i = 0; i < PoolSettingsBuilder.HEALTH.failures(); i++) {
				assertThatExceptionOfType(QueryTimeoutException.class)
					.isThrownBy(() -> impatient.get("p").set(this.key, "v"));
			}
			assertThat(impatient.get("p").describe().nodes().get(1).state()).isEqualTo(NodeState.CIRCUIT_OPEN);
		}
	}

	@Test
	void probeThatTakesMoreThanHalfTheTimeoutDoesNotClose() {
		Duration second = Duration.ofSeconds(1);
		long timeout = second.toNanos();
		NodeBulkhead bulkhead = new NodeBulkhead(new HealthSettings(1, second, second, 1), timeout, () -> 0);
		bulkhead.onError("down", 0);
		bulkhead.recordProbe(true, timeout / 2 + 1, bulkhead.wakeUpAtNanos());
		assertThat(bulkhead.tryAcquirePermission()).isFalse();
		bulkhead.recordProbe(true, timeout / 2, bulkhead.wakeUpAtNanos());
		assertThat(bulkhead.tryAcquirePermission()).isTrue();
	}

	@Test
	void operationsThatFailWhileTheNodeRespondsToOthersDoNotOpen() {
		List<CompletableFuture<Object>> held = new ArrayList<>();
		this.nodes.script("n2", (command) -> {
			held.add(new CompletableFuture<>());
			return held.get(held.size() - 1);
		});
		try (Pools patient = TestPools.open(
				TestPools.settings(List.of("scripted:", "scripted:"), (pool) -> pool.timeout(Duration.ofHours(1))),
				this.nodes)) {
			ShardedTemplate burst = patient.get("p");
			String mine = TestPools.keyOn(burst, "n2");
			held.clear();
			for (int i = 0; i < 20; i++) {
				burst.async().delete(mine);
			}
			held.get(0).complete(1L);
			held.forEach(
					(late) -> late.completeExceptionally(new NodeUnavailableException("late", new TimeoutException())));
			assertThat(burst.describe().nodes()).allMatch((node) -> node.state() == NodeState.SERVING && node.up());
		}
	}

	/** Writes a key of a silent node until the node's bulkhead refuses that. */
	private void useAllPermits(String key) {
		for (int i = 0; i < MAX_IN_FLIGHT; i++) {
			assertThat(this.template.async().set(key, "v")).isNotDone();
		}
		assertThat(this.template.async().set(key, "v")).isCompletedExceptionally();
	}

	private void fail(int times) {
		for (int i = 0; i < times; i++) {
			assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> this.template.get(this.key, String.class));
		}
	}

	private NodeState state() {
		return this.template.describe().nodes().get(1).state();
	}

}
