package dev.sm.internal.storage.jdbc;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.storage.NodeStorage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class MySqlFaultTests extends DatabaseFaultTests {

	@Override
	DatabaseServerFixture server() {
		return DatabaseServerFixture.mySql();
	}

	@Test
	void mariaDbDriverWorks() {
		String url = server().url().replace("jdbc:mysql:", "jdbc:mariadb:");
		try (NodeStorage node = JdbcNodes.on(server(),
				url + (url.contains("?") ? "&" : "?") + "allowPublicKeyRetrieval=true")) {
			JdbcNodes.assertWritable(node);
		}
	}

}
