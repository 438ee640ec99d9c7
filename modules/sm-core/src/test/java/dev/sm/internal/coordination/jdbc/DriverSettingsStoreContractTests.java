package dev.sm.internal.coordination.jdbc;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.jdbc.DriverSettings;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("nightly")
@ParameterizedClass
@MethodSource("dev.sm.internal.jdbc.DriverSettings#all")
class DriverSettingsStoreContractTests extends JdbcStoreContract {

	private static HikariDataSource pool;

	@Parameter
	DriverSettings settings;

	@BeforeParameterizedClassInvocation
	static void openPool(DriverSettings settings) {
		pool = pool(settings.url(), settings.server().username(), settings.server().password());
	}

	@AfterParameterizedClassInvocation
	static void closePool() {
		pool.close();
	}

	@Override
	DataSource dataSource() {
		return pool;
	}

	@Override
	DataSource application() {
		return dataSource();
	}

}
