package dev.sm.internal.fence;

import java.util.List;

import javax.sql.DataSource;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An instance with fenced transactions, whose work is to insert rows into one table. */
final class FencedInstance {

	static final Schema SCHEMA = new Schema("sm_", true);

	final JdbcFencedTransactions fence;

	final TransactionTemplate transactions;

	final JdbcTemplate jdbc;

	FencedInstance(DataSource dataSource) {
		this(new JdbcTransactionManager(dataSource));
	}

	FencedInstance(JdbcTransactionManager manager) {
		this.fence = new JdbcFencedTransactions(List.of(manager), null, SCHEMA, OtherThread.TIMEOUT);
		this.transactions = new TransactionTemplate(manager);
		this.jdbc = new JdbcTemplate(manager.getDataSource());
		this.jdbc.execute("create table if not exists written (id int)");
	}

	/** Raises the epoch, as an instance does before it adds a shard. */
	void add(Shard shard) {
		this.fence.raise(shard, List::of);
	}

	/** Runs work as a {@code @Transactional} method does that joins the fence first. */
	void joinAndRun(Shard shard, Runnable work) {
		this.transactions.executeWithoutResult((status) -> {
			this.fence.join(shard);
			work.run();
		});
	}

	/** Uses a plain statement, which is no step of a {@link TestDatabase}. */
	void write() {
		this.jdbc.update("insert into written values (1)");
	}

	int written() {
		return this.jdbc.queryForObject("select count(*) from written", Integer.class);
	}

	List<Long> epochs() {
		return this.jdbc.queryForList("select epoch from sm_shard_epoch order by service, shard", Long.class);
	}

}
