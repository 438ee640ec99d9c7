package dev.sm.internal.state.rows;

import java.lang.ref.WeakReference;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.ShortLimit;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.keyed.LockWait;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedState;
import io.micrometer.context.ThreadLocalAccessor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What the callers of a group get if one of them, or the database, misbehaves. */
class RowGroupTests extends RowsTestSupport {

	private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	private final TestDatabase database = (TestDatabase) this.pool.getDataSource();

	RowGroupTests() {
		super(new TestDatabase(Dialect.POSTGRESQL, Owner.SCHEMA).pool());
	}

	@AfterEach
	@Override
	void cleanUp() throws SQLException {
		this.database.close();
	}

	@Test
	void nobodyGetsAResultOrARefusalUnlessTheGroupCommits() {
		Callable<Object> refused = () -> this.balances.invoke("1", (row) -> {
			throw new UnsupportedOperationException("sold out, because of the change before");
		});
		this.database.failNext(Step.COMMIT);
		assertThat(outcomes(concurrently(() -> add(1), () -> add(1), refused))).hasSize(3)
			.hasOnlyElementsOfType(DataAccessException.class);
		assertThat(credits(1)).isZero();
		assertThat(add(1)).isOne();
	}

	@Test
	void changesDoNotRunAgainIfTheCommitMayHaveSucceeded() {
		this.database.loseAnswerToNext(Step.COMMIT);
		assertThat(outcomes(concurrently(() -> add(1), () -> book("a", 1))))
			.hasOnlyElementsOfType(DataAccessException.class);
		assertThat(List.of(credits(1), book("a", 1))).containsOnly(2L);
	}

	@Test
	void changesRunAgainIfADeferredConstraintRejectsTheCommit() {
		this.database.beforeNext(Step.COMMIT, () -> {
			throw new SQLException("a deferred constraint is violated", "23505");
		});
		assertThat(outcomes(concurrently(() -> add(1), () -> add(1)))).containsExactlyInAnyOrder(1L, 2L);
	}

	@Test
	void rowTakesNoMemoryAfterItsGroupHasEnded() {
		WeakReference<Balance> written = new WeakReference<>(this.balances.update("1", (old) -> new Balance(1)));
		OtherThread.waitUntil(() -> {
			System.gc();
			return written.get() == null;
		});
		assertThat(credits(1)).isOne();
	}

	@Test
	void changeThatIsAloneRunsOnceEvenIfItIsRejected() {
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> add(5000));
		assertThat(this.groups).containsExactly(1);
	}

	@Test
	void changeThatThrowsLeavesNothingAndFailsAlone() {
		AssertionError failure = new AssertionError();
		Callable<Object> failing = () -> this.balances.invokeOnce("1", "a", "book 1", Long.class, (row) -> {
			add(row, 500);
			this.mails.send("1", "never sent");
			throw failure;
		});
		List<Object> results = outcomes(concurrently(failing, () -> add(1),
				() -> this.balances.update("1", (old) -> null), () -> book("a", 1)));
		assertThat((Throwable) results.get(2)).isInstanceOf(IllegalArgumentException.class)
			.hasMessageContaining("must not be null");
		assertThat(results).containsExactly(failure, 1L, results.get(2), 2L);
		assertThat(storedMessages()).isZero();
	}

	@Test
	void eachChangeRunsOnItsCallersThreadWithoutATransaction() {
		Callable<Boolean> caller = () -> {
			Thread thread = Thread.currentThread();
			return this.balances.invoke("1",
					(row) -> thread.equals(Thread.currentThread())
							&& !TransactionSynchronizationManager.isActualTransactionActive())
					&& LockWait.totalNanos() > 0;
		};
		assertThat(outcomes(concurrently(caller, caller))).containsExactly(true, true);
	}

	@Test
	void groupOnPostgreSqlNeedsOneStatementToWriteAndNoneIfNothingIsSet() {
		add(1);
		assertThat(this.database.stepsOf(() -> outcomes(concurrently(() -> book("a", 1), () -> book("b", 1)))))
			.containsExactly(Step.READ, Step.READ, Step.WRITE, Step.COMMIT);
		assertThat(this.database.stepsOf(() -> this.balances.invoke("1", (row) -> row.getValue())))
			.containsExactly(Step.READ, Step.COMMIT);
	}

	@Test
	void laterCallersFormTheNextGroupAndHoldNoConnection() {
		List<Future<?>> later = new ArrayList<>();
		int connections = this.balances.invoke("1", (row) -> {
			later.add(startInGroup(() -> add(1)));
			later.add(startInGroup(() -> add(1)));
			add(row, 10);
			return this.pool.getHikariPoolMXBean().getActiveConnections();
		});
		assertThat(connections).isOne();
		assertThat(outcomes(later)).containsExactly(11L, 12L);
		assertThat(this.groups).containsExactly(1, 2);
	}

	@Test
	void groupIsBounded() {
		outcomes(concurrently(Collections.<Callable<?>>nCopies(258, () -> add(1)).toArray(Callable<?>[]::new)));
		assertThat(this.groups).containsExactly(256, 2);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void groupWithAHangingChangeGivesUpAndReleasesTheRow(int hanging) {
		KeyedRows<Balance> impatient = balances(owner(Duration.ofMillis(1500)));
		book(impatient, "2", "check the table", 1);
		CompletableFuture<Boolean> resume = new CompletableFuture<>();
		AtomicInteger changes = new AtomicInteger();
		Callable<Object> caller = () -> impatient.invoke("1",
				(row) -> (changes.getAndIncrement() != hanging || resume.join()) ? add(row, 1) : 0);
		List<Future<?>> callers = concurrently(caller, caller, caller);
		assertThat((Throwable) outcome(callers.get(2))).hasMessageContaining("a change has not returned");
		assertThat(book("after the hang", 100)).isEqualTo(100);
		resume.complete(true);
		assertThat(outcomes(callers)).hasOnlyElementsOfType(QueryTimeoutException.class);
		assertThat(credits(1)).isEqualTo(100);
		assertThat(changes).hasValueLessThan(3);
	}

	@Test
	void callersGetAnErrorIfTheLeadersCommitHangs() {
		KeyedRows<Balance> impatient = balances(owner(Duration.ofMillis(1500)));
		book(impatient, "2", "check the table", 1);
		CompletableFuture<Boolean> resume = new CompletableFuture<>();
		this.database.beforeNext(Step.COMMIT, resume::join);
		List<Future<?>> callers = concurrently(() -> book(impatient, "1", "a", 1), () -> book(impatient, "1", "b", 1));
		assertThat(outcome(callers.get(1))).isInstanceOf(QueryTimeoutException.class);
		resume.complete(true);
		assertThat(outcome(callers.get(0))).isInstanceOf(QueryTimeoutException.class);
	}

	@Test
	void tenantsShareNeitherTransactionsNorRequestIds() {
		this.owner.beans.registerSingleton("tenants", new Tenants());
		for (String tenant : List.of("ACME", "GLOBEX")) {
			sql("create schema " + tenant);
			sql("create table " + tenant + ".hot_account as select * from hot_account");
		}
		selectSchemaOfTenant();
		assertThat(outcomes(concurrently(bookAs("ACME", "a", 1), bookAs("GLOBEX", "b", 20), bookAs("ACME", "c", 1))))
			.containsExactly(1L, 20L, 2L);
		assertThat(this.groups).containsExactlyInAnyOrder(2, 1);
		assertThat(outcomes(concurrently(bookAs("GLOBEX", "a", 1), bookAs("ACME", "a", 1)))).containsExactly(21L, 1L);
	}

	private Callable<Long> bookAs(String tenant, String id, long credits) {
		return () -> {
			TENANT.set(tenant);
			return book(id, credits);
		};
	}

	private void selectSchemaOfTenant() {
		this.manager.addListener(new TransactionExecutionListener() {

			@Override
			public void afterBegin(TransactionExecution transaction, Throwable failure) {
				Connection connection = DataSourceUtils.getConnection(RowGroupTests.this.pool);
				try {
					connection.setSchema(TENANT.get());
				}
				catch (SQLException ex) {
					throw new IllegalStateException(ex);
				}
			}

		});
		// The table is checked on a connection that no tenant has used.
		this.owner.runtime.rows().checkAll(DeclaredRows::checkTable);
	}

	@Test
	void changeCanBeginATransactionWhileItsGroupHasTheLastPermit() {
		this.pool.setMaximumPoolSize(2);
		ShortLimit.addTo(this.manager, this.pool);
		Callable<Long> reader = () -> this.balances.invoke("1",
				(row) -> this.owner.transactions.execute((status) -> credits(2)));
		assertThat(outcomes(concurrently(reader, reader))).containsExactly(0L, 0L);
	}

	@Test
	void updateInACallbackAfterACommitCommitsByItself() {
		List<Future<?>> others = new CopyOnWriteArrayList<>();
		inTransaction(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				add(1);
				others.add(OtherThread.start(() -> assertThat(credits(1)).isOne()));
				outcomes(others);
			}

		}));
		assertThat(others.get(0)).succeedsWithin(OtherThread.TIMEOUT);
	}

	@Test
	void pendingChangesOfTheCallersTransactionAreFlushedBeforeTheRowIsRead() {
		inTransaction(() -> {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void flush() {
					sql("update hot_account set credits = 100 where id = 1");
				}

			});
			assertThat(add(1)).isEqualTo(101);
		});
	}

	@Test
	void listenerOfAnErasedKeyCannotWriteThroughTheGroupOfAnother() {
		Callable<Boolean> erased = () -> {
			ErasedKey.guard(() -> true, () -> add(100));
			return true;
		};
		assertThat(outcomes(concurrently(() -> add(1), erased)).get(1)).isInstanceOf(IllegalStateException.class);
		assertThat(credits(1)).isOne();
	}

	@Test
	void callersGetAnErrorIfTheLeaderNeverGetsTheLock() {
		KeyedRows<Balance> impatient = balances(owner(Duration.ofMillis(1500)));
		book(impatient, "2", "check the table", 1);
		CompletableFuture<Boolean> resume = new CompletableFuture<>();
		this.database.beforeNext("for no key update", (sql) -> resume.join());
		List<Future<?>> callers = concurrently(() -> book(impatient, "1", "a", 1), () -> book(impatient, "1", "b", 1));
		assertThat((Throwable) outcome(callers.get(1))).hasMessageContaining("the row's lock");
		resume.complete(true);
		assertThat(outcome(callers.get(0))).isInstanceOf(QueryTimeoutException.class);
		assertThat(credits(1)).isZero();
	}

	@Test
	void updateThatWritesNoRowIsNotConfirmed() {
		this.database.beforeNext("update \"HOT_ACCOUNT\"", (sql) -> sql("delete from hot_account"));
		assertThatExceptionOfType(DataIntegrityViolationException.class).isThrownBy(() -> add(1));
	}

	@Test
	void changeMayUpdateNeitherARowNorAState() {
		KeyedState<Long> counts = this.owner.durable("counts", Long.class);
		for (Runnable nested : List.<Runnable>of(() -> add(1), () -> counts.update("1", (old) -> 1L))) {
			assertThatIllegalStateException().isThrownBy(() -> this.balances.invoke("1", (row) -> {
				nested.run();
				return add(row, 1);
			})).withMessageContaining("inside the change of a row");
		}
		assertThat(credits(1)).isZero();
		assertThat(counts.get("1")).isNull();
	}

	@Test
	void cancelInAChangeNamesUnschedule() {
		assertThatIllegalStateException().isThrownBy(() -> this.balances.invoke("1", (row) -> this.mails.cancel("1")))
			.withMessageContaining("'unschedule'");
	}

	@Test
	void rowsAreRefusedOutsideTheirShardAndInAReadOnlyTransaction() {
		assertThatIllegalStateException()
			.isThrownBy(() -> book(this.owner.states.rows("hot_account", "id", Balance.class), "1", "a", 1))
			.withMessageContaining("@ShardKey");
		this.owner.transactions.setReadOnly(true);
		assertThatIllegalStateException().isThrownBy(() -> inTransaction(() -> add(1)))
			.withMessageContaining("read-only");
	}

	@Test
	void keysAndRequestIdsHaveTheLimitsOfStates() {
		assertThatIllegalArgumentException().isThrownBy(() -> book(this.balances, "1\uD83D", "a", 1))
			.withMessageContaining("A key of 'hot_account(id)'");
		assertThatIllegalArgumentException().isThrownBy(() -> book("a".repeat(70_000), 1));
		assertThat(this.groups).isEmpty();
	}

	@Test
	void declarationNeedsIdentifiersARecordAndADatabase() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> this.owner.states.rows("account; drop table account", "id", Balance.class))
			.withMessageContaining("'account; drop table account'");
		assertThatIllegalArgumentException().isThrownBy(() -> this.owner.states.rows("account", "a, b", Balance.class))
			.withMessageContaining("'a, b'");
		assertThatIllegalArgumentException().isThrownBy(() -> this.owner.states.rows("account", "id", Long.class))
			.withMessageContaining("record");
		assertThatExceptionOfType(StartFailureException.class)
			.isThrownBy(() -> balances(new Owner(null, new InMemoryStateTable(), 1, Owner.LARGE_CACHE)))
			.withMessageContaining("need a database");
	}

	/** After an upgrade, another hash would book the retries of stored requests again. */
	@Test
	void hashOfARequestStaysAsItIsStored() {
		book(this.owner.rows("HOT_Account", "id", Balance.class), "1", "a", 1);
		assertThat(query("select request_hash from durable_receipt", String.class))
			.isEqualTo("8a4f91d04fae52b8ef38cdf7838f7aad");
	}

	static class Tenants implements ThreadLocalAccessor<String> {

		@Override
		public Object key() {
			return "tenant";
		}

		@Override
		public String getValue() {
			return TENANT.get();
		}

		@Override
		public void setValue(String tenant) {
			TENANT.set(tenant);
		}

		@Override
		public void setValue() {
			TENANT.remove();
		}

	}

}
