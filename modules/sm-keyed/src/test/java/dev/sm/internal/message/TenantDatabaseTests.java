package dev.sm.internal.message;

import java.time.Duration;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.message.table.NewMessage;
import dev.sm.internal.schema.Schema;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * A data source that leads a tenant elsewhere, in a way that sm cannot see at its start.
 */
class TenantDatabaseTests {

	private final Schema schema = new Schema("tenant_", true);

	@Test
	void sendToAnotherH2DatabaseFails() {
		DriverManagerDataSource source = new DriverManagerDataSource("jdbc:h2:mem:main-tenant;DB_CLOSE_DELAY=-1");
		assertRefused(table(source), source, "jdbc:h2:mem:other-tenant;DB_CLOSE_DELAY=-1");
	}

	@Test
	void inboxesAreListedOnAConnectionThatKeepsATenantsSchema() {
		DriverManagerDataSource source = new DriverManagerDataSource("jdbc:h2:mem:kept-schema;DB_CLOSE_DELAY=-1");
		send(table(source));
		StoredNames names = new StoredNames(fence(source), this.schema);
		new JdbcTemplate(source).execute("create schema acme");
		source.setSchema("ACME");
		assertThat(names.list("shop")).extracting(StoredNames.Name::name).containsExactly("work");
	}

	@Test
	@Tag("full")
	void databaseIsCheckedOnAConnectionThatKeepsATenantsSchema() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		DriverManagerDataSource source = new DriverManagerDataSource(server.url(), server.username(),
				server.password());
		DatabaseMonitor monitor = new DatabaseMonitor(fence(source), this.schema, () -> 0);
		source.setSchema("acme");
		assertThat(monitor.watch(() -> {
		}).isValid()).isTrue();
	}

	@Test
	@Tag("full")
	void anotherUrlIsAcceptedOnlyIfItLeadsToTheSameDatabase() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		DriverManagerDataSource source = new DriverManagerDataSource(server.url(), server.username(),
				server.password());
		MessageTable table = table(source);
		source.setUrl(server.url() + (server.url().contains("?") ? "&" : "?") + "currentSchema=acme");
		send(table);
		assertThat(table.reader().countMessages("work", "key")).isOne();
		server.execute("create database other_tenant");
		assertRefused(table, source, server.url().replaceFirst("(:\\d+/)\\w+", "$1other_tenant"));
	}

	@Test
	void sendAfterATransactionOnAReplicaGoesToThePrimary() {
		LazyConnectionDataSourceProxy source = new LazyConnectionDataSourceProxy(
				new DriverManagerDataSource("jdbc:h2:mem:with-replica;DB_CLOSE_DELAY=-1"));
		source.setReadOnlyDataSource(new DriverManagerDataSource("jdbc:h2:mem:replica"));
		MessageTable table = table(source);
		TransactionTemplate reading = new TransactionTemplate(new JdbcTransactionManager(source));
		reading.setReadOnly(true);
		reading.executeWithoutResult((status) -> {
			new JdbcTemplate(source).execute("select 1");
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCompletion(int outcome) {
					send(table);
				}
			});
		});
		assertThat(table.reader().countMessages("work", "key")).isOne();
	}

	private void assertRefused(MessageTable table, DriverManagerDataSource source, String url) {
		source.setUrl(url);
		// as after migrations that run for each tenant
		MessageTable unread = table(source);
		assertThatIllegalStateException().isThrownBy(() -> send(table)).withMessageContaining("another database");
		assertThat(unread.reader().countMessages("work", "key")).isZero();
	}

	private MessageTable table(DataSource source) {
		JdbcFencedTransactions fence = fence(source);
		return new MessageTable(fence, new DatabaseMonitor(fence, this.schema, () -> 0), this.schema, "shop");
	}

	private JdbcFencedTransactions fence(DataSource source) {
		return new JdbcFencedTransactions(List.of(new JdbcTransactionManager(source)), null, this.schema,
				Duration.ofSeconds(5));
	}

	private static void send(MessageTable table) {
		table.writer()
			.insert(List.of(new NewMessage(new Address("work", "key", "key", new FixedShard(0, 8), null), 0,
					new byte[1], "", "")), 0);
	}

}
