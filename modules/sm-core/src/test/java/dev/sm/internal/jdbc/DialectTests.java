package dev.sm.internal.jdbc;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class DialectTests {

	@ParameterizedTest
	@CsvSource({ "PostgreSQL, POSTGRESQL, postgresql/V1__sm.sql", "MySQL, MYSQL, mysql/V1__sm.sql",
			"MariaDB, MYSQL, mysql/V1__sm.sql", "H2, H2, h2/V1__sm.sql", "Oracle, OTHER, h2/V1__sm.sql" })
	void productDeterminesDialectAndScript(String product, Dialect dialect, String script) throws SQLException {
		assertThat(Dialect.of(connectionTo(product))).isEqualTo(dialect);
		assertThat(dialect.scriptName(1)).isEqualTo(script);
	}

	@Test
	void featureRefusesAnUnknownProductByName() {
		assertThatIllegalStateException().isThrownBy(() -> Dialect.require(connectionTo("Oracle"), "An inbox"))
			.withMessageContainingAll("An inbox needs", "database is Oracle");
	}

	@Test
	void upsertOverwritesOnlyTheNamedColumns() {
		String insert = "insert into t (k, a, b, c) values (?, ?, ?, ?)";
		assertThat(Dialect.POSTGRESQL.upsert(insert, "k", "a", "b"))
			.isEqualTo(insert + " on conflict (k) do update set a = excluded.a, b = excluded.b");
		assertThat(Dialect.MYSQL.upsert(insert, "k", "a", "b"))
			.isEqualTo(insert + " on duplicate key update a = values(a), b = values(b)");
	}

	private static Connection connectionTo(String product) {
		return alwaysAnswering(Connection.class, alwaysAnswering(DatabaseMetaData.class, product));
	}

	private static <T> T alwaysAnswering(Class<T> type, Object answer) {
		return type.cast(Proxy.newProxyInstance(DialectTests.class.getClassLoader(), new Class<?>[] { type },
				(proxy, method, arguments) -> answer));
	}

}
