package dev.sm.benchmarks.state;

import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

import javax.sql.DataSource;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.helper.CustomTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application that does the same work with sm and without it, on one pool. The work is
 * to add one to the counter of a key, to insert an entry, or both. Then the entry has the
 * new value of the counter.
 */
@EnableAutoConfiguration
@Import({ ThroughputApplication.WithSm.class, ThroughputApplication.WithRows.class, ThroughputApplication.Peer.class,
		ThroughputApplication.Entries.class })
class ThroughputApplication {

	static final String TABLES = """
			create table counter (id text primary key, n bigint not null);
			create table entry (id text, n bigint);
			create table request (counter text, id text, answer bigint, primary key (counter, id))""";

	/** The table that listeners and tasks write to. */
	static class Entries {

		private static final String INSERT = "insert into entry values (?, ?)";

		/** Includes those that have not committed yet. */
		final AtomicLong inserted = new AtomicLong();

		/** Listeners and tasks wait for it, so that a backlog can be sent first. */
		volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

		private final JdbcTemplate jdbc;

		Entries(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		void insert(String key, long n) {
			this.inserted.addAndGet(this.jdbc.update(INSERT, key, n));
		}

		void insertAll(List<Object[]> rows) {
			this.inserted.addAndGet(this.jdbc.batchUpdate(INSERT, rows).length);
		}

	}

	static class WithSm {

		private final KeyedState<Long> counters;

		private final Inbox<Long> single;

		private final Inbox<Long> batched;

		private final Inbox<Long> deposits;

		private final TransactionTemplate transactions;

		private final Entries entries;

		WithSm(KeyedStates states, Inboxes inboxes, TransactionTemplate transactions, Entries entries) {
			this.counters = states.durable("counters", Long.class);
			this.single = inboxes.transactional("single", Long.class, this::insert);
			this.batched = inboxes.batched("batched", Long.class, this::insertAll);
			this.deposits = inboxes.batched("deposits", Long.class, this::depositAll);
			this.transactions = transactions;
			this.entries = entries;
		}

		void add(@ShardKey String key) {
			add(key, 1);
		}

		void addOnce(@ShardKey(idempotent = true) String key, String requestId) {
			this.counters.invokeOnce(key, requestId, "add 1", Long.class, (entry) -> {
				long n = Objects.requireNonNull(entry.getValue()) + 1;
				entry.setValue(n);
				return n;
			});
		}

		void addInTransaction(@ShardKey String key) {
			this.transactions.executeWithoutResult((status) -> add(key, 1));
		}

		void addAndInsert(@ShardKey String key) {
			this.transactions.executeWithoutResult((status) -> this.entries.insert(key, add(key, 1)));
		}

		void addAndSend(@ShardKey String key) {
			addAnd(key, (n) -> this.batched.send(key, n));
		}

		/** Each timer has a key of its own, so that none replaces another. */
		void addAndSchedule(@ShardKey String key) {
			addAnd(key, (n) -> this.single.schedule(key + "/" + n, n, Instant.now().plus(Duration.ofDays(1))));
		}

		private long add(String key, long amount) {
			return Objects.requireNonNull(this.counters.update(key, (n) -> (n != null) ? n + amount : amount));
		}

		private void addAnd(String key, LongConsumer action) {
			this.counters.update(key, (old) -> {
				long n = Objects.requireNonNull(old) + 1;
				action.accept(n);
				return n;
			});
		}

		void send(String key, long n) {
			this.single.send(key, n);
		}

		void sendForBatch(String key, long n) {
			this.batched.send(key, n);
		}

		void sendDeposit(String key, long n) {
			this.deposits.send(key, n);
		}

		private void insert(Delivery<Long> delivery) {
			this.entries.gate.join();
			this.entries.insert(delivery.key(), delivery.message());
		}

		private void insertAll(List<Delivery<Long>> batch) {
			this.entries.gate.join();
			this.entries.insertAll(batch.stream().map((each) -> new Object[] { each.key(), each.message() }).toList());
		}

		/** All deposits are for one key, so one update does for a batch. */
		private void depositAll(List<Delivery<Long>> batch) {
			this.entries.gate.join();
			String key = batch.get(0).key();
			long last = add(key, batch.size());
			this.entries.insertAll(LongStream.rangeClosed(last - batch.size() + 1, last)
				.mapToObj((n) -> new Object[] { key, n })
				.toList());
		}

	}

	/** Updates the table that the {@link Peer} updates too. */
	static class WithRows {

		private final KeyedRows<Counter> counters;

		WithRows(KeyedStates states) {
			this.counters = states.rows("counter", "id", Counter.class);
		}

		void add(@ShardKey String key) {
			this.counters.update(key, (old) -> new Counter(old.n() + 1));
		}

		void addOnce(@ShardKey(idempotent = true) String key, String requestId) {
			this.counters.invokeOnce(key, requestId, "add 1", Long.class, (entry) -> {
				long n = entry.getValue().n() + 1;
				entry.setValue(new Counter(n));
				return n;
			});
		}

		record Counter(long n) {
		}

	}

	/** Row locks, plain SQL and db-scheduler. */
	static class Peer {

		final Scheduler scheduler;

		private final JdbcTemplate jdbc;

		private final TransactionTemplate transactions;

		private final Entries entries;

		private final CustomTask<Work> task;

		Peer(JdbcTemplate jdbc, TransactionTemplate transactions, Entries entries, DataSource pool) {
			this.jdbc = jdbc;
			this.transactions = transactions;
			this.entries = entries;
			this.task = Tasks.custom("work", Work.class).execute((instance, context) -> {
				execute(instance.getId(), context.getExecution().version, instance.getData());
				return (complete, operations) -> {
				};
			});
			this.scheduler = Scheduler.create(new TransactionAwareDataSourceProxy(pool), this.task)
				.threads(10)
				.pollingInterval(Duration.ofMillis(200))
				.pollUsingLockAndFetch(2, 20)
				.build();
		}

		void add(String key) {
			this.transactions.executeWithoutResult((status) -> lockAndAdd(key));
		}

		void addAndInsert(String key) {
			this.transactions.executeWithoutResult((status) -> this.entries.insert(key, lockAndAdd(key)));
		}

		void addInOneStatement(String key) {
			this.jdbc.update("update counter set n = n + 1 where id = ?", key);
		}

		/** Inserts the id first, so the row is locked no longer than without an id. */
		void addOnce(String key, String requestId) {
			this.transactions.executeWithoutResult((status) -> {
				this.jdbc.update("insert into request (counter, id) values (?, ?)", key, requestId);
				long n = lockAndRead(key) + 1;
				this.jdbc.update("""
						with added as (update counter set n = ? where id = ?)
						update request set answer = ? where counter = ? and id = ?""", n, key, n, key, requestId);
			});
		}

		/** A duplicate would violate the primary key, and then read the first answer. */
		void addOnceInOneStatement(String key, String requestId) {
			this.jdbc.queryForObject("""
					with added as (update counter set n = n + 1 where id = ? returning n)
					insert into request select ?, ?, n from added returning answer""", Long.class, key, key, requestId);
		}

		private long lockAndRead(String key) {
			return Objects.requireNonNull(
					this.jdbc.queryForObject("select n from counter where id = ? for update", Long.class, key));
		}

		private long lockAndAdd(String key) {
			long n = lockAndRead(key) + 1;
			this.jdbc.update("update counter set n = ? where id = ?", n, key);
			return n;
		}

		void send(String key, long n) {
			this.scheduler.schedule(this.task.instance(key + "/" + n, new Work(key, n, false)), Instant.now());
		}

		void sendDeposit(String key, long n) {
			this.scheduler.schedule(this.task.instance(key + "/" + n, new Work(key, n, true)), Instant.now());
		}

		/**
		 * Removes the task in the transaction of its work, so that it counts once, as a
		 * message does. That comes first, so that a counter is locked no longer than it
		 * must be.
		 */
		private void execute(String id, long version, Work work) {
			this.entries.gate.join();
			this.transactions.executeWithoutResult((status) -> {
				if (this.jdbc.update(
						"delete from scheduled_tasks where task_name = 'work' and task_instance = ? and version = ?",
						id, version) == 1) {
					this.entries.insert(work.key(), work.deposit() ? lockAndAdd(work.key()) : work.n());
				}
			});
		}

		private record Work(String key, long n, boolean deposit) implements Serializable {
		}

	}

}
