package dev.sm.internal.coordination.jdbc;

import java.time.Duration;
import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("full")
class PostgreSqlCoordinationStoreContractTests extends JdbcStoreContract {

	@Override
	DataSource dataSource() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		return pool(server.url(), server.username(), server.password());
	}

	@ParameterizedTest
	@ValueSource(strings = { "prepareThreshold=-1", "autosave=always" })
	void commitIsAppliedWithTheSettingsOfTheDriver(String settings) {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		String url = server.url() + "?options=-c%20default_transaction_isolation=serializable&" + settings;
		String key = "/" + UUID.randomUUID();
		try (HikariDataSource pool = pool(url, server.username(), server.password());
				JdbcCoordinationStore own = new JdbcCoordinationStore(
						new JdbcCoordinationStore.Settings(pool, "sm_", true, Duration.ofSeconds(5), null))) {
			own.commit(Transaction.builder().ifAbsent(key).put(key, "v").build()).toCompletableFuture().join();
			assertThat(own.get(key).toCompletableFuture().join().value()).isEqualTo("v");
		}
	}

}
