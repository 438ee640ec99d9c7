package dev.sm.internal.storage.jdbc;

import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.Tag;

@Tag("full")
class MySqlFaultTests extends DatabaseFaultTests {

	@Override
	DatabaseServerFixture server() {
		return DatabaseServerFixture.mySql();
	}

}
