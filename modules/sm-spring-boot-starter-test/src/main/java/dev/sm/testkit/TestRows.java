package dev.sm.testkit;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

import javax.sql.DataSource;

import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.schema.Schema;
import dev.sm.transaction.FencedTransactions;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.util.AopTestUtils;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * The messages and timers of one test context. They are stored under a random name of the
 * service, so no other context delivers them, and deleting them spares all other rows.
 */
final class TestRows {

	private final MessageTable table;

	private final JdbcTemplate jdbc;

	private final String from;

	/**
	 * @param from the SQL that selects these rows, from its word "from" on
	 */
	TestRows(MessageTable table, JdbcTemplate jdbc, String from) {
		this.table = table;
		this.jdbc = jdbc;
		this.from = from;
	}

	MessageTable table() {
		return this.table;
	}

	static TestRows of(BeanFactory beans) {
		FencedTransactions fence = beans.getBeanProvider(FencedTransactions.class).getIfAvailable();
		return (fence != null) ? of(AopTestUtils.getUltimateTargetObject(fence), beans.getBean(Schema.class))
				: inEmbeddedDatabase();
	}

	private static TestRows inEmbeddedDatabase() {
		Assert.state(ClassUtils.isPresent("org.h2.Driver", null),
				"Inboxes need a database, and the test has none. Add H2 to the dependencies of your tests");
		DataSource database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		Schema schema = new Schema("sm_", true);
		return of(new JdbcFencedTransactions(List.of(new JdbcTransactionManager(database)), null, schema,
				Duration.ofSeconds(10)), schema);
	}

	private static TestRows of(JdbcFencedTransactions fence, Schema schema) {
		String service = "test-" + UUID.randomUUID();
		MessageTable table = new MessageTable(fence, new DatabaseMonitor(fence, schema, () -> 0), schema, service);
		JdbcTemplate jdbc = new JdbcTemplate(fence.requireOneDatabase("An inbox"));
		String name = jdbc.execute((Connection connection) -> schema.qualified(connection, "sm_message"));
		return new TestRows(table, jdbc, "from " + name + " where service = '" + service + "'");
	}

	/** Returns a sequence number that is lower than that of each later message. */
	long lastSeq() {
		return this.jdbc.queryForObject("select coalesce(max(seq), 0) " + this.from + " and seq > 0", Long.class);
	}

	void deleteAfter(long seq) {
		this.jdbc.update("delete " + this.from + " and seq > ?", seq);
	}

	/** Commits immediately, so this thread's transaction must have ended. */
	void deleteAll() {
		this.jdbc.execute(Statements
			.autoCommitted((connection) -> Statements.execute(connection, 0, "delete " + this.from, List.of())));
	}

}
