package dev.sm.internal.coordination.jdbc;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.Tag;

@Tag("full")
class MySqlCoordinationStoreContractTests extends JdbcStoreContract {

	@Override
	DataSource dataSource() {
		DatabaseServerFixture server = DatabaseServerFixture.mySql();
		return pool(server.url(), server.username(), server.password());
	}

}
