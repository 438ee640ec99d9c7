package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.UUID;

import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class H2NodeContractTests extends NodeStorageContractTests {

	@Override
	protected NodeStorage createNode() {
		return JdbcNodes.inMemory();
	}

	// https://github.com/quarkusio/quarkus/issues/36292
	@ParameterizedTest
	@ValueSource(strings = { "PostgreSQL;DATABASE_TO_LOWER=TRUE", "MySQL", "MariaDB", "Oracle", "MSSQLServer", "DB2" })
	void worksInTheModeOfAnotherDatabase(String mode) {
		String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";MODE=" + mode;
		try (NodeStorage node = JdbcNodes.DEFAULT
			.create(new NodeConfig("n1", url, null, null, Duration.ofSeconds(20), null))) {
			JdbcNodes.assertWritable(node);
		}
	}

}
