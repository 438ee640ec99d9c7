package dev.sm.internal.operations.endpoint;

import java.util.List;
import java.util.Map;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.ownership.RecordingShardManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Nothing can be written through the endpoints unless their access is opened.
 */
@Tag("full")
class EndpointAccessTests {

	@Test
	void endpointsAreReadOnlyByDefault() {
		RecordingShardManager orders = new RecordingShardManager("orders");
		try (Pools pools = new SwitchedNodes().open(CacheListener.NONE,
				PoolSettingsBuilder.named("default").node(NodeSettingsBuilder.of("n1", "switched:", 1)).build());
				EndpointServer server = new EndpointServer(
						List.of(new ShardsEndpoint(OperatorServices.ofShards(Map.of("orders", orders))),
								new JobsEndpoint(OperatorServices.ofShards(Map.of())),
								new InboxesEndpoint(OperatorServices.ofShards(Map.of()), false),
								new MigrationEndpoint(OperatorServices.ofPools(pools, pools.migrations()))))) {
			assertThat(server.post("shards/orders", "{\"action\":\"remove\",\"shard\":\"1\"}").status()).isEqualTo(405);
			assertThat(server.post("migration/default", "{\"action\":\"end\"}").status()).isIn(404, 405);
			assertThat(server.post("inboxes", "{\"action\":\"discard\"}").status()).isEqualTo(405);
			assertThat(server.post("jobs", "{\"action\":\"run\",\"job\":\"a\"}").status()).isEqualTo(405);
			assertThat(server.get("shards").status()).isEqualTo(200);
			assertThat(orders.requests).isEmpty();
		}
	}

}
