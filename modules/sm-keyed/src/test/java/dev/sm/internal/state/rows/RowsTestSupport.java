package dev.sm.internal.state.rows;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.StateDatabases;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.message.Inbox;
import dev.sm.state.KeyedRows;
import org.junit.jupiter.api.AfterEach;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

import static org.assertj.core.api.Assertions.assertThat;

/** A table with the accounts 1 and 2, which have no credits, and may have up to 999. */
abstract class RowsTestSupport {

	final HikariDataSource pool;

	final JdbcTransactionManager manager;

	final Owner owner;

	final KeyedRows<Balance> balances;

	final Inbox<String> mails;

	/** The number of callers in each group. */
	final List<Integer> groups = new CopyOnWriteArrayList<>();

	private final JdbcTemplate jdbc;

	private final List<String> cleanup = new ArrayList<>();

	/** New transactions wait for this, so that callers can join their groups. */
	private volatile CompletableFuture<Boolean> mayBegin = CompletableFuture.completedFuture(true);

	RowsTestSupport(HikariDataSource pool) {
		this.pool = pool;
		this.jdbc = new JdbcTemplate(pool);
		this.manager = new JdbcTransactionManager(pool);
		this.manager.addListener(new TransactionExecutionListener() {

			@Override
			public void beforeBegin(TransactionExecution transaction) {
				RowsTestSupport.this.mayBegin.join();
			}

		});
		this.owner = owner(KeyLocks.TIMEOUT);
		this.mails = UndeliveredInbox.of(this.owner);
		createTable("hot_account", "id bigint primary key, name varchar(20), credits bigint check (credits < 1000)");
		sql("insert into hot_account values (1, 'ada', 0), (2, 'bob', 0)");
		this.balances = balances(this.owner);
	}

	@AfterEach
	void cleanUp() throws Exception {
		try (this.pool) {
			this.cleanup.forEach(this::sql);
			sql("delete from durable_message");
			StateDatabases.clear(this.pool);
		}
	}

	/** Returns another instance, which believes that it owns the shard too. */
	final Owner owner(Duration rowTimeout) {
		Owner instance = new Owner(this.manager, null, 1, Owner.LARGE_CACHE, rowTimeout);
		instance.runtime.rows().onGroup((table, callers) -> this.groups.add(callers));
		return instance;
	}

	static KeyedRows<Balance> balances(Owner owner) {
		return owner.rows("hot_account", "id", Balance.class);
	}

	final void createTable(String name, String columns) {
		sql("create table " + name + " (" + columns + ")");
		afterTheTest("drop table " + name);
	}

	final void afterTheTest(String statement) {
		this.cleanup.add(0, statement);
	}

	/** Runs a statement in this thread's transaction, or in one of its own. */
	final void sql(String statement, Object... parameters) {
		inTransaction(() -> this.jdbc.update(statement, parameters));
	}

	final <T> T query(String statement, Class<T> type) {
		return this.jdbc.queryForObject(statement, type);
	}

	final void inTransaction(Runnable work) {
		this.owner.transactions.executeWithoutResult((status) -> work.run());
	}

	final long credits(int account) {
		return query("select credits from hot_account where id = " + account, Long.class);
	}

	final long storedMessages() {
		return query("select count(*) from durable_message", Long.class);
	}

	final long add(long credits) {
		return this.balances.update("1", (old) -> new Balance(old.credits() + credits)).credits();
	}

	final long book(String id, long credits) {
		return book(this.balances, "1", id, credits);
	}

	static long book(KeyedRows<Balance> balances, String key, String id, long credits) {
		return balances.invokeOnce(key, id, "book " + credits, Long.class, (row) -> add(row, credits));
	}

	static long add(Map.Entry<String, Balance> row, long credits) {
		row.setValue(new Balance(row.getValue().credits() + credits));
		return row.getValue().credits();
	}

	/** Starts callers in their order, and lets no transaction begin before all wait. */
	final List<Future<?>> concurrently(Callable<?>... callers) {
		this.mayBegin = new CompletableFuture<>();
		try {
			return Stream.of(callers).<Future<?>>map(RowsTestSupport::startInGroup).toList();
		}
		finally {
			this.mayBegin.complete(true);
		}
	}

	/** Returns once the caller waits in a group, or for its transaction to begin. */
	static Future<?> startInGroup(Callable<?> caller) {
		FutureTask<?> task = new FutureTask<>(caller);
		Thread thread = new Thread(task);
		thread.start();
		OtherThread.waitUntil(() -> {
			List<String> classes = Stream.of(thread.getStackTrace()).map(StackTraceElement::getClassName).toList();
			return task.isDone()
					|| (classes.contains(RowGroup.class.getName()) && thread.getState() == Thread.State.WAITING);
		});
		assertThat(task).as("a caller that has to wait").isNotDone();
		return task;
	}

	/** Waits for callers, and returns the result of each, or its exception. */
	static List<Object> outcomes(List<Future<?>> callers) {
		OtherThread.waitUntil(() -> callers.stream().allMatch(Future::isDone));
		return callers.stream().map(RowsTestSupport::outcome).toList();
	}

	static Object outcome(Future<?> caller) {
		try {
			return caller.get(OtherThread.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
		}
		catch (Exception ex) {
			assertThat(caller).isDone();
			return ex.getCause();
		}
	}

	record Balance(long credits) {
	}

}
