package dev.sm.internal.coordination.consul;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.ConsulServerFixture;
import dev.sm.testkit.CoordinationStoreContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("full")
class ConsulCoordinationStoreContractTests extends CoordinationStoreContractTests {

	private static ConsulServerFixture server;

	private static String token;

	/**
	 * Runs after the contract has closed its stores. An open one would notice the loss of
	 * its session, and leave a marker that keeps the next test from opening one.
	 */
	@RegisterExtension
	final AfterEachCallback deleteKeys = (context) -> server.delete("/kv/contract/?recurse");

	@BeforeAll
	static void startServer() {
		server = ConsulServerFixture.start("limits { txn_max_req_len = 2097152 }");
		token = server.token(ConsulServerFixture.documented("consul-policy.hcl").replace("sm/", "contract/"));
	}

	@AfterAll
	static void stopServer() {
		if (server != null) {
			server.close();
		}
	}

	@Override
	protected CoordinationStore open() {
		return new ConsulCoordinationStore(new ConsulCoordinationStore.Settings(server.url(), () -> token, null,
				"/contract", Duration.ofSeconds(5)));
	}

}
