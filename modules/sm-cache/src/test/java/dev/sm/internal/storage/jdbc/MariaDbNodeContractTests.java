package dev.sm.internal.storage.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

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

	/** Together, the keys exceed the server's default packet size of 16 MB. */
	@Test
	void keysThatAreTooLongToBeStoredAreAbsentAndDoNotFailTheOthers() {
		put("k", "v");
		List<byte[]> keys = new ArrayList<>(List.of(bytes("k")));
		IntStream.range(0, 300).forEach((index) -> keys.add(bytes("%070000d".formatted(index))));
		assertThat(run(new NodeCommand.Get(keys))).filteredOn(Objects::nonNull).containsExactly(bytes("v"));
		assertThat(run(new NodeCommand.Delete(keys, null))).isOne();
	}

	@Test
	void emptyValueIsStoredInAnySqlMode() {
		try (NodeStorage node = JdbcNodes.on(server,
				server.url() + "?sessionVariables=sql_mode='STRICT_ALL_TABLES,EMPTY_STRING_IS_NULL'")) {
			run(node, new NodeCommand.Put(List.of(entry("k", "")), null, null));
		}
		assertThat(get("k")).isEmpty();
	}

}
