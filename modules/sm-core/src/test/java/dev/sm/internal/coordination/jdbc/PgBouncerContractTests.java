package dev.sm.internal.coordination.jdbc;

import javax.sql.DataSource;

import dev.sm.fixture.PgBouncer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The contract behind PgBouncer, which gives each transaction any of few connections.
 */
@Tag("full")
class PgBouncerContractTests extends JdbcStoreContract {

	@RegisterExtension
	static final PgBouncer pooler = new PgBouncer();

	@Override
	DataSource dataSource() {
		return pool(pooler.url(), "any", "");
	}

}
