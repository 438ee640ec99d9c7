package dev.sm.internal.state.group;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.group.KeyWrite.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The leader of a group works for other callers too, so the schema that its own tenant
 * has selected must not matter.
 */
@Tag("full")
class TenantSchemaTests extends GroupTestSupport {

	private final HikariDataSource pool;

	private final AtomicBoolean hasTenant;

	TenantSchemaTests() {
		HikariDataSource pool = StateDatabases.postgreSql();
		AtomicBoolean hasTenant = new AtomicBoolean();
		super(new DelegatingDataSource(pool) {

			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				connection.setSchema(hasTenant.get() ? "tenant" : "public");
				return connection;
			}

		});
		this.pool = pool;
		this.hasTenant = hasTenant;
	}

	@AfterEach
	void close() {
		try (this.pool) {
			this.hasTenant.set(false);
			execute("delete from sm_message");
			StateDatabases.clear(this.pool);
		}
	}

	@Test
	void groupOfALeaderWithATenantUsesTheTablesOfTheApplication() {
		List<KeyWrite> writes = Stream.of(Kind.values()).map((kind) -> loaded(kind.name(), this.shard, kind)).toList();
		this.hasTenant.set(true);
		assertThat(GroupWriter.of(this.table, 1).write(writes)).hasSameSizeAs(writes);
		assertThat(text("INSERT")).isEqualTo("for INSERT");
		assertThat(this.table.findReceipts(keyOf("DELETE"), List.of("DELETE"))).hasSize(1);
		this.hasTenant.set(false);
		assertThat(messages()).hasSize(2 * writes.size());
	}

}
