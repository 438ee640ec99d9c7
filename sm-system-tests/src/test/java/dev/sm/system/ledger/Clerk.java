package dev.sm.system.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

import javax.sql.DataSource;

import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Waits;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Writes the rows of the {@link Tills} with plain SQL until it is closed, as another
 * application would. Each transaction is a transfer between two rows, or a grant to all.
 * It adds its own lines, so the tables show whether it has committed.
 */
final class Clerk implements AutoCloseable {

	private static final String ADD = "update till set credits = credits + ?, writes = writes + 1 where id like ?";

	private static final String ADD_LINES = "insert into till_line (till, number, amount) select id, writes, ? from till where id like ?";

	private final DataSource database;

	private CompletableFuture<Void> thread = CompletableFuture.completedFuture(null);

	private volatile boolean closed;

	Clerk(DataSource database) {
		this.database = database;
	}

	void start() {
		this.thread = Fleet.inParallel(1, (number) -> {
			while (!this.closed) {
				try (Connection connection = this.database.getConnection()) {
					work(connection);
				}
				catch (SQLException | DataAccessException ex) {
					Waits.sleep(Payers.PERIOD_MILLIS);
				}
			}
		});
	}

	private void work(Connection connection) throws SQLException {
		connection.setAutoCommit(false);
		JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
		ThreadLocalRandom random = ThreadLocalRandom.current();
		while (!this.closed) {
			// It wakes just after the payers, so that it meets their transactions.
			Waits.sleep(Payers.PERIOD_MILLIS - System.currentTimeMillis() % Payers.PERIOD_MILLIS + random.nextInt(30));
			int amount = random.nextInt(1, 100);
			if (random.nextBoolean()) {
				int from = random.nextInt(Tills.ROWS);
				add(jdbc, "till" + from, -amount);
				add(jdbc, "till" + (from + 1) % Tills.ROWS, amount);
			}
			else {
				add(jdbc, "%", amount);
			}
			connection.commit();
		}
	}

	private static void add(JdbcTemplate jdbc, String tills, int amount) {
		jdbc.update(ADD, amount, tills);
		jdbc.update(ADD_LINES, amount, tills);
	}

	@Override
	public void close() {
		this.closed = true;
		this.thread.join();
	}

}
