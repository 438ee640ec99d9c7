package dev.sm.internal.coordination.jdbc;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.Tag;

@Tag("full")
class PostgreSqlCoordinationStoreContractTests extends JdbcStoreContract {

	@Override
	DataSource dataSource() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		return pool(server.url(), server.username(), server.password());
	}

}
