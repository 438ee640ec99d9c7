package dev.sm.internal.message.table;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.schema.Schema;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A message table on one connection, which keeps its plans as a pooled one does. */
public final class TableFixture implements AutoCloseable {

	public final JdbcTemplate jdbc;

	public final MessageTable table;

	private final SingleConnectionDataSource dataSource;

	public TableFixture(DatabaseServerFixture server, String prefix, String... firstStatements) {
		this.dataSource = new SingleConnectionDataSource(server.connect(), true);
		this.jdbc = new JdbcTemplate(this.dataSource);
		Stream.of(firstStatements).forEach(this.jdbc::execute);
		Schema schema = new Schema(prefix, true);
		JdbcFencedTransactions fence = new JdbcFencedTransactions(List.of(new JdbcTransactionManager(this.dataSource)),
				null, schema, Duration.ofSeconds(5));
		this.table = new MessageTable(fence, new DatabaseMonitor(fence, schema, () -> 0), schema, "shop");
	}

	/** Sends to shard 0 of 8 in the inbox "work". The key serves as its own hash. */
	public void send(String key, String payload) {
		this.table.writer()
			.insert(List.of(new NewMessage(new Address("work", key, key, new FixedShard(0, 8), null), 0,
					payload.getBytes(StandardCharsets.UTF_8), "", "")), 0);
	}

	public List<StoredMessage> read(String key) {
		return this.table.reader().read("work", List.of(key), 2, 32, Long.MAX_VALUE).getOrDefault(key, List.of());
	}

	@Override
	public void close() {
		this.dataSource.destroy();
	}

}
