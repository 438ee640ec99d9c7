package dev.sm.internal.state.receipt;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** What the cleanup of receipts costs on PostgreSQL. */
@Tag("full")
class ReceiptTableTests {

	private static final int RECEIPTS = 10_000;

	/**
	 * An open transaction keeps deleted rows in the index, as a backup's snapshot does.
	 */
	@Test
	void cleanupDoesNotReadTheDeletedReceiptsAgain() throws SQLException {
		try (Connection connection = DatabaseServerFixture.postgreSql().connect()) {
			new Schema("cleanup_", true).prepare(connection, Schema.Script.RECEIPT);
			JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
			connection.setAutoCommit(false);
			jdbc.update("insert into cleanup_receipt select n, '', '', '', n / 3 from generate_series(1, ?) n",
					RECEIPTS);
			ReceiptTable table = new ReceiptTable("cleanup_receipt", Dialect.POSTGRESQL, 0);
			OptionalLong next = OptionalLong.of(Long.MIN_VALUE);
			while (next.isPresent()) {
				next = table.deleteExpiredPage(connection, next.getAsLong(), RECEIPTS);
			}
			assertThat(jdbc.queryForObject(
					"select pg_stat_get_xact_tuples_returned('cleanup_receipt_expiry'::regclass)", Long.class))
				.isLessThan(2 * RECEIPTS);
			assertThat(jdbc.queryForObject("select count(*) from cleanup_receipt", Long.class)).isZero();
			connection.rollback();
		}
	}

}
