package dev.sm.internal.cache.spring;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.cache.PoolDescription;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.FailoverSettings;
import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DataAccessException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Changes of Spring's caches while nodes do not answer.
 */
@ExtendWith(OutputCaptureExtension.class)
class FailedEvictionsTests {

	private static final byte[] OLD = Utf8.bytes("old");

	private static final byte[] ALL_ENTRIES = Utf8.bytes("key-*");

	private final ScriptedNodes nodes = new ScriptedNodes();

	private Pools pools;

	private ShardedTemplate template;

	private PoolCacheWriter writer;

	@AfterEach
	void close() {
		this.pools.close();
	}

	static Stream<Arguments> changesInEachKindOfPool() {
		return Stream.of(Kind.values())
			.flatMap((kind) -> Stream.of(Change.values()).map((change) -> Arguments.of(kind, change)));
	}

	@ParameterizedTest
	@MethodSource("changesInEachKindOfPool")
	void nodeDoesNotComeBackWithAnOutdatedEntry(Kind kind, Change change) {
		open((pool) -> switch (kind) {
			case SHARDED -> pool;
			case FAILOVER -> pool.failover(new FailoverSettings("spare", Duration.ofMinutes(1)));
			case REPLICATED -> pool.type(PoolSettings.Type.REPLICATED);
		});
		byte[] key = cachedOn("n1", 0);
		List.of("n1", "n2").forEach(this.nodes::down);
		switch (change) {
			case EVICT -> this.writer.evict("c", key);
			case CLEAR -> this.writer.clear("c", ALL_ENTRIES);
			case PUT -> this.writer.put("c", key, Utf8.bytes("new"), null);
			case ASYNC_PUT ->
				assertThat(this.writer.store("c", key, Utf8.bytes("new"), null)).isCompletedExceptionally();
		}
		List.of("n1", "n2").forEach(this.nodes::heal);
		awaitDeleted(key);
	}

	@Test
	void replicasAreRepairedAfterAllTheirCircuitBreakersHaveRefusedAnEviction() {
		open((pool) -> pool.type(PoolSettings.Type.REPLICATED));
		byte[] key = cachedOn("n1", 0);
		List.of("n1", "n2").forEach(this.nodes::down);
		await().until(() -> this.template.probe()
			.join()
			.nodes()
			.stream()
			.allMatch((node) -> node.state() == PoolDescription.NodeState.CIRCUIT_OPEN));
		this.writer.evict("c", key);
		List.of("n1", "n2").forEach(this.nodes::heal);
		awaitDeleted(key);
	}

	@Test
	void replicaIsClearedWhileAnotherStaysDown() {
		open((pool) -> pool.type(PoolSettings.Type.REPLICATED));
		byte[] key = cachedOn("n1", 0);
		List.of("n1", "n2").forEach(this.nodes::down);
		this.writer.clear("c", ALL_ENTRIES);
		this.nodes.heal("n1");
		await().until(() -> lacks(pool().topology().named("n1"), key));
	}

	@Test
	void immediateEvictionThrowsAndIsRepeated() {
		open(UnaryOperator.identity());
		byte[] key = cachedOn("n1", 0);
		this.nodes.down("n1");
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.writer.evictIfPresent("c", key));
		this.nodes.heal("n1");
		awaitDeleted(key);
	}

	@Test
	void fullNodeDoesNotFailAPutAndLosesTheOldEntry(CapturedOutput output) {
		open(UnaryOperator.identity());
		byte[] key = cachedOn("n1", 0);
		this.nodes.script("n1", (command) -> CompletableFuture.failedFuture(new NodeFullException("OOM", null)));
		this.writer.put("c", key, Utf8.bytes("new"), null);
		this.nodes.heal("n1");
		awaitDeleted(key);
		assertThat(output).contains("refuses to cache entries: OOM");
	}

	@Test
	void clearingGoesOnAfterANodeThatIsDown() {
		open(UnaryOperator.identity());
		byte[] key = cachedOn("n2", 0);
		this.nodes.down("n1");
		this.writer.clear("c", ALL_ENTRIES);
		assertThat(this.writer.get("c", key)).isNull();
	}

	@Test
	void clearingIsNotRepeatedOnOtherNodesWhileItsNodeIsDown() {
		open((pool) -> pool.health(opensAfter(Integer.MAX_VALUE)));
		this.nodes.down("n1");
		this.writer.clear("c", ALL_ENTRIES);
		byte[] key = cachedOn("n2", 0);
		int pings = this.nodes.sent(NodeCommand.Ping.class).size();
		await().until(() -> this.nodes.sent(NodeCommand.Ping.class).size() >= pings + 2);
		assertThat(this.writer.get("c", key)).isEqualTo(OLD);
	}

	@Test
	void clearingThatIsRefusedAfterItsScanThrowsAndIsRepeated() {
		open(UnaryOperator.identity());
		byte[] key = cachedOn("n1", 0);
		this.nodes.script("n1", (command) -> (command instanceof NodeCommand.Delete)
				? CompletableFuture.failedFuture(new NodeCommandException("not permitted", null)) : null);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.writer.clear("c", ALL_ENTRIES));
		this.nodes.heal("n1");
		awaitDeleted(key);
	}

	@Test
	void repeatedEvictionCancelsALoad() {
		open(UnaryOperator.identity());
		byte[] key = Utf8.bytes(TestPools.keyOn(this.template, "n1"));
		byte[] witness = cachedOn("n1", 1);
		this.writer.get("c", key, () -> {
			this.nodes.down("n1");
			this.writer.evict("c", key);
			this.writer.evict("c", witness);
			this.nodes.heal("n1");
			awaitDeleted(witness);
			return OLD;
		}, null, false);
		awaitDeleted(key);
	}

	@Test
	void evictionsBeyondTheLimitAreGivenUpWithOneErrorAndTheTemplatesValuesStay(CapturedOutput output) {
		open((pool) -> pool.replicas(new ReplicaSettings(ReplicaSettings.Write.ALL, 0, false, Duration.ofMinutes(1),
				Duration.ZERO, 1, null)));
		List<byte[]> keys = IntStream.range(0, 3).mapToObj((i) -> cachedOn("n1", i)).toList();
		String ofTemplate = TestPools.keyOn(this.template, "n1", 3);
		this.template.set(ofTemplate, "kept");
		this.nodes.down("n1");
		keys.forEach((key) -> this.writer.evict("c", key));
		this.nodes.heal("n1");
		awaitDeleted(keys.get(0));
		assertThat(output).containsOnlyOnce("has missed more than 1 evictions");
		assertThat(this.writer.get("c", keys.get(2))).isEqualTo(OLD);
		assertThat(this.template.get(ofTemplate, String.class)).isEqualTo("kept");
	}

	@Test
	void whatCouldDeleteALaterValueOfTheTemplateIsNotRepeated(CapturedOutput output) {
		open(UnaryOperator.identity());
		this.nodes.down("n1");
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.template.delete(TestPools.keyOn(this.template, "n1")));
		cachedOn("n2", 0);
		this.nodes.script("n2", (command) -> (command instanceof NodeCommand.Delete)
				? CompletableFuture.failedFuture(new NodeUnavailableException("down after the scan", null)) : null);
		this.writer.clear("c", Utf8.bytes("*"));
		this.pools.close();
		assertThat(output).contains("a cache without a key prefix").doesNotContain("this instance stops");
	}

	@Test
	void instanceThatStopsLogsWhatItGivesUp(CapturedOutput output) {
		open(UnaryOperator.identity());
		byte[] key = cachedOn("n1", 0);
		this.nodes.down("n1");
		this.writer.evict("c", key);
		this.pools.close();
		assertThat(output).contains("Node 'n1' of pool 'p' has missed 1 evictions", "this instance stops");
	}

	private void open(UnaryOperator<PoolSettingsBuilder> change) {
		PoolSettings spare = PoolSettingsBuilder.named("spare")
			.node(NodeSettingsBuilder.of("s1", "memory:", 1))
			.build();
		// An eviction sends two commands, so it fails before a failover pool takes over.
		PoolSettings settings = TestPools.settings(Collections.nCopies(2, ScriptedNodes.URL),
				(pool) -> change.apply(pool.timeout(Duration.ofMinutes(1)).health(opensAfter(2))));
		this.pools = TestPools.builder(this.nodes).pools(List.of(settings, spare)).build();
		this.template = this.pools.get("p");
		this.writer = new PoolCacheWriter((cache) -> pool());
	}

	private static HealthSettings opensAfter(int failures) {
		return new HealthSettings(failures, Duration.ofMillis(10), Duration.ofMillis(10), 100);
	}

	private byte[] cachedOn(String node, int number) {
		byte[] key = Utf8.bytes(TestPools.keyOn(this.template, node, number));
		this.writer.put("c", key, OLD, null);
		return key;
	}

	/** Asks the nodes themselves, because a failover pool could hide the old entry. */
	private void awaitDeleted(byte[] key) {
		await().untilAsserted(() -> assertThat(pool().topology().nodes()).allMatch((node) -> lacks(node, key)));
	}

	private static boolean lacks(PoolNode node, byte[] key) {
		return node.send(NodeCommand.Get.of(key), null).join().get(0) == null;
	}

	private Pool pool() {
		return ((DefaultShardedTemplate) this.template).pool();
	}

	enum Kind {

		SHARDED, FAILOVER, REPLICATED

	}

	enum Change {

		EVICT, CLEAR, PUT, ASYNC_PUT

	}

}
