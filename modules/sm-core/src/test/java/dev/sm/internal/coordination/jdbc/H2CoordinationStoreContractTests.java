package dev.sm.internal.coordination.jdbc;

import java.time.Duration;
import javax.sql.DataSource;

class H2CoordinationStoreContractTests extends JdbcStoreContract {

	/** Long enough for a session to outlast a pause of the machine. */
	@Override
	protected Duration ttl() {
		return Duration.ofSeconds(3);
	}

	@Override
	DataSource dataSource() {
		return pool("jdbc:h2:mem:coordination;DB_CLOSE_DELAY=-1", "sa", "");
	}

}
