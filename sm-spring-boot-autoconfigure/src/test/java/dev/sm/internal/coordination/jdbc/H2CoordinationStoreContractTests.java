package dev.sm.internal.coordination.jdbc;

import javax.sql.DataSource;

class H2CoordinationStoreContractTests extends JdbcStoreContract {

	@Override
	DataSource dataSource() {
		return pool("jdbc:h2:mem:coordination;DB_CLOSE_DELAY=-1", "sa", "");
	}

}
