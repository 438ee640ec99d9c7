package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import dev.sm.internal.jdbc.DriverSettings;
import dev.sm.internal.schema.Schema;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("nightly")
@ParameterizedClass
@MethodSource("dev.sm.internal.jdbc.DriverSettings#all")
class DriverSettingsNodeContractTests extends NodeStorageContractTests {

	@Parameter
	DriverSettings settings;

	@BeforeParameterizedClassInvocation
	static void createTables(DriverSettings settings) throws SQLException {
		try (Connection connection = dataSource(settings).getConnection()) {
			new Schema("sm_", true).prepare(connection, Schema.Script.NODE);
		}
	}

	private static DataSource dataSource(DriverSettings settings) {
		return new DriverManagerDataSource(settings.url(), settings.server().username(), settings.server().password());
	}

	@Override
	protected NodeStorage createNode() {
		new JdbcTemplate(dataSource(this.settings)).batchUpdate("delete from sm_entry", "delete from sm_fence");
		return JdbcNodes.on(this.settings.server(), this.settings.url());
	}

	/** Together, the values exceed MariaDB's default packet size of 16 MB. */
	@Test
	void valuesAbove64KilobytesKeepAllTheirBytesInALargeBatch() {
		List<KeyValue> entries = IntStream.range(0, 256).mapToObj((index) -> {
			byte[] value = new byte[70_000];
			new Random(index).nextBytes(value);
			return new KeyValue(new byte[] { 'k', (byte) index }, value);
		}).toList();
		run(new NodeCommand.Put(entries, null, null));
		assertThat(run(new NodeCommand.Get(entries.stream().map(KeyValue::key).toList())))
			.containsExactlyElementsOf(entries.stream().map(KeyValue::value).toList());
	}

}
