package dev.sm.internal.storage.jdbc;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("full")
class MariaDbNodeContractTests extends NodeStorageContractTests {

	private static DatabaseServerFixture server;

	@BeforeAll
	static void startServer() {
		server = DatabaseServerFixture.mariaDb();
	}

	@Override
	protected NodeStorage createNode() {
		server.clear();
		return JdbcNodes.on(server, server.url());
	}

}
