package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Makes nodes for tests.
 */
final class JdbcNodes {

	static final JdbcNodeFactory DEFAULT = new JdbcNodeFactory(
			new JdbcNodeFactory.Settings(null, 8, Duration.ofMinutes(1)), () -> "sm_", (anyNode) -> null);

	static final JdbcNodeFactory MAKING_TABLES = new JdbcNodeFactory(
			new JdbcNodeFactory.Settings(true, 8, Duration.ofMinutes(1)), () -> "sm_", (anyNode) -> null);

	private JdbcNodes() {
	}

	static void assertWritable(NodeStorage node) {
		byte[] key = { 'k' };
		byte[] value = { 'v' };
		node.execute(new NodeCommand.Put(List.of(new KeyValue(key, value)), null, null)).toCompletableFuture().join();
		assertThat(node.execute(NodeCommand.Get.of(key)).toCompletableFuture().join().get(0)).isEqualTo(value);
	}

	static NodeStorage inMemory() {
		return DEFAULT
			.create(new NodeConfig("n1", "jdbc:h2:mem:" + UUID.randomUUID(), null, null, Duration.ofSeconds(20), null));
	}

	static NodeStorage on(DatabaseServerFixture server, String url) {
		return on(server, url, Duration.ofSeconds(20));
	}

	static NodeStorage on(DatabaseServerFixture server, String url, Duration timeout) {
		return MAKING_TABLES.create(new NodeConfig("n1", url, server.username(), server.password(), timeout, null));
	}

}
