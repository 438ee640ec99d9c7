package dev.sm.internal.operations.endpoint;

import java.util.List;
import java.util.Map;

import dev.sm.cache.MigrationPlan;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.operations.endpoint.EndpointServer.Response;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * Tests for {@link ContinuumEndpoint} and {@link MigrationEndpoint}, by HTTP.
 */
@Tag("full")
class PoolEndpointsTests {

	private static final SwitchedNodes nodes = new SwitchedNodes();

	private static Pools pools;

	private static EndpointServer server;

	@BeforeAll
	static void start() {
		pools = nodes.open(CacheListener.NONE,
				PoolSettingsBuilder.named("default")
					.node(NodeSettingsBuilder.of("n1", "switched:", 100))
					.node(NodeSettingsBuilder.of("n2", "switched:", 300))
					.build());
		server = new EndpointServer(
				List.of(new ContinuumEndpoint(OperatorServices.ofPools(pools, null)),
						new MigrationEndpoint(OperatorServices.ofPools(pools, pools.migrations()))),
				"management.endpoint.migration.access=unrestricted");
	}

	@AfterAll
	static void stop() {
		server.close();
		pools.close();
	}

	@BeforeEach
	void reset() {
		nodes.down.clear();
	}

	@Test
	void poolsAreShownExactly() {
		assertThat(server.get("continuum")).isEqualTo(new Response(200,
				"{\"continua\":{\"default\":{\"algorithm\":\"weighted\",\"nodes\":["
						+ "{\"name\":\"n1\",\"weight\":100,\"share\":" + share(0) + ",\"up\":true},"
						+ "{\"name\":\"n2\",\"weight\":300,\"share\":" + share(1) + ",\"up\":true}]}}}"));
	}

	@Test
	void nodeThatIsDownIsShownWithoutHavingBeenUsed() {
		nodes.down.add("n2");
		assertThat(server.get("continuum/default").body())
			.contains("{\"name\":\"n2\",\"weight\":300,\"share\":" + share(1) + ",\"up\":false}");
	}

	@Test
	void placementOfAKeyIsExplained() {
		Response response = server.get("continuum/default?key=user%3A1");
		String node = pools.get("default").nodeFor("user:1");
		String other = node.equals("n1") ? "n2" : "n1";
		assertThat(response.status()).isEqualTo(200);
		assertThat(response.body()).startsWith("{\"key\":\"user:1\",\"node\":\"" + node + "\",\"nodes\":[\"" + node
				+ "\",\"" + other + "\"],\"why\":{");
	}

	@Test
	void keyWithoutAPoolIsRefused() {
		Response response = server.get("continuum?key=k");
		assertThat(response.status()).isEqualTo(400);
		assertThat(response.body()).contains("continuum/POOL?key=KEY");
	}

	@Test
	void unknownPoolIsNotFound() {
		assertThat(server.get("continuum/nope?key=k"))
			.isEqualTo(new Response(404, "{\"error\":\"there is no pool 'nope' (there is [default])\"}"));
	}

	@Test
	void migrationIsStable() {
		assertThat(server.get("migration"))
			.isEqualTo(new Response(200, "{\"pools\":{\"default\":{\"phase\":\"STABLE\",\"mode\":null,"
					+ "\"from\":{\"n1\":100,\"n2\":300},\"to\":{\"n1\":100,\"n2\":300},"
					+ "\"moved\":0,\"remaining\":0,\"share\":0.0,\"startedAt\":null,\"problem\":null,\"aborting\":false}}}"));
	}

	@Test
	void planShowsWhatMoves() {
		MigrationPlan plan = pools.migrations().plan("default", Map.of("n1", 100, "n2", 100));
		double share = plan.share();
		assertThat(share).isCloseTo(0.25, within(0.01));
		String size = "\"keys\":" + plan.keys() + ",\"bytes\":" + plan.bytes();
		assertThat(server.post("migration/default", "{\"action\":\"plan\",\"nodes\":\"n1=100,n2=100\"}"))
			.isEqualTo(new Response(200,
					"{\"share\":" + share + "," + size + ",\"moves\":[{\"from\":\"n2\",\"to\":\"n1\",\"share\":" + share
							+ "," + size + "}],\"needsOwnsAllKeys\":false}"));
	}

	@Test
	void whatTheMigrationsRefuseIsAConflict() {
		Response response = server.post("migration/default", "{\"action\":\"end\"}");
		assertThat(response)
			.isEqualTo(new Response(409, "{\"error\":\"there is no migration of pool 'default' to end\"}"));
	}

	@Test
	void migrationOfAnUnknownPoolIsNotFound() {
		assertThat(server.post("migration/nope", "{\"action\":\"end\"}").status()).isEqualTo(404);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			textBlock = """
					{}                                          | 'action' is required: one of plan, begin, end, abort
					{"action":"go"}                             | 'action' must be one of plan, begin, end, abort (was 'go')
					{"action":"plan"}                           | 'nodes' is required for the action 'plan'
					{"action":"plan","nodes":"n1"}              | 'nodes' must be nodes with weights such as 'n1=100,n2=150' (had 'n1')
					{"action":"plan","nodes":"n1=1,n1=2"}       | 'nodes' must have each node once (had 'n1' twice)
					{"action":"plan","nodes":"n1=-1"}           | 'nodes: n1' must be a whole number between 0 and 1000000 (was '-1')
					{"action":"begin","nodes":"n1=1"}           | 'mode' is required for the action 'begin'
					{"action":"begin","nodes":"n1=1","mode":"x"} | 'mode' must be active or passive (was 'x')
					""",
			quoteCharacter = '~')
	void actionThatMakesNoSenseIsRefused(String body, String error) {
		assertThat(server.post("migration/default", body))
			.isEqualTo(new Response(400, "{\"error\":\"" + error + "\"}"));
	}

	private static double share(int node) {
		return pools.get("default").describe().nodes().get(node).share();
	}

}
