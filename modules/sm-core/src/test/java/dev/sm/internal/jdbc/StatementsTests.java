package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class StatementsTests {

	@Test
	void timeoutDoesNotStayOnAConnectionToH2() throws SQLException {
		try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:");
				Statement later = connection.createStatement()) {
			Statements.query(connection, 1, "select 1", List.of(), (row, number) -> true);
			assertThat(later.getQueryTimeout()).isZero();
		}
	}

}
