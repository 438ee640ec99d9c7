package dev.sm.internal.fence;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import javax.sql.DataSource;

import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.ShardNotHeldException;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Owners of one shard that write in transactions and are paused inside some of them: the
 * thread stands still before a random statement, or before the commit, while the next
 * owner takes the shard over. A row that is committed for an owner after the next one has
 * added the shard is stale.
 */
final class PausedOwners implements AutoCloseable {

	/** How long a pause lasts where the next owner has to wait for the transaction. */
	private static final Duration PAUSE = Duration.ofMillis(10);

	private final ExecutorService others = Executors.newSingleThreadExecutor();

	private final Random random = new Random(7);

	private final JdbcTemplate jdbc;

	private final JdbcFencedTransactions fenced;

	private final TransactionTemplate plain;

	private final boolean fence;

	/** Rows of earlier owners that an owner has seen when it added the shard. */
	private final Map<Long, Long> seen = new TreeMap<>();

	private LosableShard owner = new LosableShard("7", 1);

	private int untilPause = -1;

	private int pauses;

	private CompletableFuture<Void> takeover = CompletableFuture.completedFuture(null);

	PausedOwners(DataSource dataSource, boolean fence) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.jdbc.execute("drop table if exists sm_shard_epoch");
		this.jdbc.execute("drop table if exists written");
		this.jdbc.execute("create table written (epoch bigint, amount int)");
		DataSource paused = pausing(dataSource);
		JdbcTransactionManager manager = new JdbcTransactionManager(paused);
		this.fenced = new JdbcFencedTransactions(List.of(manager), manager, new Schema("sm_", true),
				Duration.ofSeconds(10));
		this.plain = new TransactionTemplate(manager);
		this.fence = fence;
		add(this.owner);
	}

	/**
	 * Runs transactions one after the other, each for the owner that there is.
	 * @param transactions how many
	 * @return how many rows are stale
	 */
	long run(int transactions) {
		for (int number = 0; number < transactions; number++) {
			LosableShard shard = this.owner;
			this.untilPause = (this.random.nextInt(4) == 0) ? this.random.nextInt(5) : -1;
			try {
				write(shard);
			}
			catch (ShardNotHeldException ex) {
				// what a former owner gets
			}
			this.untilPause = -1;
			this.takeover.join();
		}
		return this.seen.entrySet()
			.stream()
			.mapToLong((entry) -> rowsBefore(entry.getKey()) - entry.getValue())
			.max()
			.orElse(0);
	}

	int pauses() {
		return this.pauses;
	}

	private void write(LosableShard shard) {
		JdbcTemplate inside = new JdbcTemplate(
				this.plain.getTransactionManager() instanceof JdbcTransactionManager own ? own.getDataSource() : null);
		Runnable work = () -> {
			for (int statement = 0; statement < 3; statement++) {
				inside.update("insert into written values (?, ?)", shard.epoch(), statement);
			}
		};
		if (this.fence) {
			this.fenced.run(shard, work);
		}
		else {
			this.plain.executeWithoutResult((status) -> work.run());
		}
	}

	private void add(LosableShard shard) {
		if (this.fence) {
			this.fenced.raise(shard, List::of);
		}
		this.seen.put(shard.epoch(), rowsBefore(shard.epoch()));
	}

	private long rowsBefore(long epoch) {
		return this.jdbc.queryForObject("select count(*) from written where epoch < ?", Long.class, epoch);
	}

	/**
	 * The owner does not know that it is one no longer: nothing tells a paused thread.
	 */
	private void pause() {
		this.pauses++;
		LosableShard next = new LosableShard("7", this.owner.epoch() + 1);
		this.takeover = CompletableFuture.runAsync(() -> add(next), this.others);
		this.owner = next;
		try {
			this.takeover.get(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (TimeoutException ex) {
			// it waits for this transaction
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	private DataSource pausing(DataSource dataSource) {
		Thread main = Thread.currentThread();
		return new DelegatingDataSource(dataSource) {
			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				return (Thread.currentThread() == main) ? pausing(Connection.class, connection) : connection;
			}
		};
	}

	private <T> T pausing(Class<T> type, T target) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type },
				(proxy, method, arguments) -> intercept(target, method, arguments)));
	}

	private Object intercept(Object target, Method method, Object[] arguments) throws Throwable {
		if ((method.getName().startsWith("execute") || method.getName().equals("commit")) && this.untilPause-- == 0) {
			pause();
		}
		try {
			Object result = method.invoke(target, arguments);
			return (result instanceof PreparedStatement statement) ? pausing(PreparedStatement.class, statement)
					: result;
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	@Override
	public void close() {
		this.others.shutdownNow();
	}

}
