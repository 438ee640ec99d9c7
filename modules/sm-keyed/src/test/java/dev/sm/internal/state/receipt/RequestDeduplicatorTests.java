package dev.sm.internal.state.receipt;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.QueryTimeoutException;

import static dev.sm.internal.state.receipt.InvokeOnceContractTests.book;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Requests with ids that overlap, or meet a fault between two of their steps. */
class RequestDeduplicatorTests {

	private final TestDatabase database = new TestDatabase(Dialect.MYSQL, Owner.SCHEMA);

	private final Owner owner = new Owner(this.database.pool(), 1, Owner.LARGE_CACHE);

	private final KeyedState<Long> balances = this.owner.durable("balances", Long.class);

	/** The requests that {@link #startWaiting} has started, in their order. */
	private final List<Future<Long>> waiting = new ArrayList<>();

	/**
	 * Fills the pool, because {@link #startWaiting} would mistake the wait for a new
	 * connection for the wait that it expects.
	 */
	@BeforeEach
	void openConnections() throws SQLException {
		Connection first = this.database.pool().getConnection();
		this.database.pool().getConnection().close();
		first.close();
	}

	@BeforeEach
	void deposit() {
		book(this.balances, "deposit", 100);
	}

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void newRequestTakesOneLookupAndOneCommit() {
		assertThat(this.database.stepsOf(() -> book(this.balances, "a", 1))).containsExactly(Step.READ, Step.WRITE,
				Step.WRITE, Step.COMMIT);
	}

	/** With other hashes, an upgrade would book retries again, or refuse them. */
	@Test
	void receiptHasTheHashesThatVersionTwoStored() {
		assertThat(this.database.admin.queryForMap("select request_hash, fingerprint from durable_receipt").values())
			.containsExactly("752445b2d46881102d80fd7dc6eba212", "6800049194db484d6c589ea547f2bb71");
	}

	@Test
	void citusGetsStatementsThatEachHaveOneTableAndOneKey() throws SQLException {
		try (TestDatabase citus = new TestDatabase(Dialect.POSTGRESQL, Owner.SCHEMA)) {
			citus.admin.update("insert into pg_extension values ('citus')");
			KeyedState<Long> onCitus = new Owner(citus, 1, 0).durable("balances", Long.class);
			List<String> statements = citus.recordStatements();
			assertThat(book(onCitus, "a", 1)).isEqualTo(1);
			assertThat(statements).anyMatch((sql) -> sql.matches("insert into \\S+receipt .*"))
				.anyMatch((sql) -> sql.endsWith("where request_hash in (?) and key_hash = ?"));
		}
	}

	@Test
	void retryDoesNotFailTheOtherRequestsOfAGroup() {
		this.database.beforeNext(Step.WRITE, () -> {
			startWaiting(() -> book(this.balances, "b", 2));
			OtherThread.run(() -> assertThat(book(this.balances, "deposit", 100)).isEqualTo(100));
			startWaiting(() -> book(this.balances, "c", 3));
		});
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
		assertThat(answers()).containsExactly(103L, 106L);
	}

	@Test
	void concurrentDuplicateWaitsAndDoesNotFailTheOtherRequestsOfAGroup() {
		this.database.beforeNext(Step.WRITE, () -> {
			startWaiting(() -> book(this.balances, "a", 1));
			startWaiting(() -> book(this.balances, "b", 2));
		});
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
		assertThat(answers()).containsExactly(101L, 103L);
	}

	@Test
	void eachRequestOfAGroupGetsItsReceipt() {
		this.database.beforeNext(Step.WRITE, () -> {
			startWaiting(() -> book(this.balances, "b", 2));
			startWaiting(() -> this.balances.update("ada", (balance) -> balance + 10));
			startWaiting(() -> book(this.balances, "c", 3));
		});
		book(this.balances, "a", 1);
		assertThat(answers()).containsExactly(103L, 113L, 116L);
		assertThat(List.of(book(this.balances, "b", 2), book(this.balances, "c", 3))).containsExactly(103L, 116L);
	}

	@Test
	void requestWhoseCommitIsNotAcknowledgedGetsItsAnswer() {
		this.database.loseAnswerToNext(Step.COMMIT);
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
	}

	/** After a failed write, the key is in doubt, and the retry locks its row. */
	@Test
	void retryAfterAFailedWriteCommitsOnce() {
		this.database.failNext(Step.WRITE);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> book(this.balances, "a", 1));
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
	}

	@Test
	void lookupFailureReplacesTheExceptionOfTheChangeIfTheSecondLookupFails() {
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.balances.invokeOnce("ada", "a", "book -500", Long.class, (entry) -> {
				this.database.failNext(Step.READ);
				throw new ArithmeticException("not enough money");
			}));
	}

	@Test
	void requestsThatArriveDuringALookupShareTheNextOne() {
		book(this.balances, "a", 1);
		book(this.balances, "b", 2);
		this.database.beforeNext(Step.READ, () -> {
			startWaiting(() -> book(this.balances, "a", 1));
			startWaiting(() -> book(this.balances, "b", 2));
		});
		assertThat(this.database.stepsOf(() -> {
			book(this.balances, "deposit", 100);
			assertThat(answers()).containsExactly(101L, 103L);
		})).containsExactly(Step.READ, Step.READ);
	}

	@Test
	void failedLookupFailsOnlyTheRequestsThatShareIt() {
		this.database.afterNext(Step.READ, () -> {
			startWaiting(() -> book(this.balances, "a", 1));
			startWaiting(() -> book(this.balances, "b", 2));
			this.database.failNext(Step.READ);
		});
		book(this.balances, "deposit", 100);
		assertThat(this.waiting).hasSize(2)
			.allSatisfy((request) -> assertThat(request).failsWithin(OtherThread.TIMEOUT)
				.withThrowableThat()
				.withCauseInstanceOf(DataAccessException.class));
		assertThat(book(this.balances, "a", 1)).isEqualTo(101);
	}

	@Test
	void interruptDoesNotFailALookupThatOthersShare() {
		book(this.balances, "a", 1);
		book(this.balances, "b", 2);
		this.database.beforeNext(Step.READ, () -> {
			startWaiting(() -> bookWhileInterrupted("a", 1));
			startWaiting(() -> book(this.balances, "b", 2));
		});
		book(this.balances, "deposit", 100);
		assertThat(answers()).containsExactly(101L, 103L);
	}

	@Test
	void interruptEndsTheWaitForALookupThatAnotherRequestRuns() {
		this.database.beforeNext(Step.READ, () -> {
			startWaiting(() -> book(this.balances, "a", 1));
			OtherThread.run(() -> assertThatExceptionOfType(QueryTimeoutException.class)
				.isThrownBy(() -> bookWhileInterrupted("b", 2)));
		});
		book(this.balances, "deposit", 100);
		assertThat(answers()).containsExactly(101L);
	}

	@Test
	void cleanupKeepsAReceiptThatHasReplacedAnExpiredOne() {
		this.owner.advance(Owner.RETENTION);
		this.database.beforeNext("delete m from", (sql) -> {
			this.database.admin.update("delete from durable_receipt");
			OtherThread.run(() -> book(this.balances, "deposit", 100));
		});
		this.owner.runPeriodicTasks();
		assertThat(this.balances.get("ada")).isEqualTo(200);
		assertThat(book(this.balances, "deposit", 100)).isEqualTo(200);
	}

	@Test
	void cleanupStopsIfAnotherInstanceHasAlreadyDeletedThePage() {
		this.owner.advance(Owner.RETENTION);
		this.database.beforeNext("delete m from",
				(sql) -> this.database.admin.update("update durable_receipt set request_hash = 'of the next page'"));
		this.owner.runPeriodicTasks();
		assertThat(this.database.admin.queryForList("select request_hash from durable_receipt")).hasSize(1);
	}

	private long bookWhileInterrupted(String id, long cents) {
		Thread.currentThread().interrupt();
		return book(this.balances, id, cents);
	}

	private void startWaiting(Callable<Long> request) {
		this.waiting.add(OtherThread.startWaiting(request));
	}

	private List<Long> answers() {
		return this.waiting.stream()
			.map((request) -> assertThat(request).succeedsWithin(OtherThread.TIMEOUT).actual())
			.toList();
	}

}
