package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.concurrent.StatementPermits.Permit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class SharedStatementTests {

	private static final Duration NEVER = Duration.ofDays(1);

	private static final int MAX_BYTES = 10;

	private static final int FAILING = -1;

	private final StatementPermits permits = new StatementPermits(1, NEVER);

	private final List<List<Integer>> statements = new CopyOnWriteArrayList<>();

	private SharedStatement<Integer, Integer> statement = doubling(NEVER);

	@Test
	void rowRunsAloneWhileAPermitIsFree() {
		assertThat(List.of(1, 2)).map((row) -> this.statement.write(row, 0)).containsExactly(2, 4);
		assertThat(this.statements).containsExactly(List.of(1), List.of(2));
	}

	@Test
	void rowsThatWaitForAPermitShareAStatementAndGetTheirOwnResults() {
		assertThat(queue(0, 1, 2, 3)).map(SharedStatementTests::result).containsExactly(2, 4, 6);
		assertThat(this.statements).containsExactly(List.of(1, 2, 3));
	}

	@Test
	void groupIsLimitedInBytes() {
		queue(MAX_BYTES / 2, 1, 2, 3).forEach(SharedStatementTests::result);
		assertThat(this.statements).containsExactly(List.of(1, 2), List.of(3));
	}

	@Test
	void groupIsLimitedInRows() {
		queue(0, IntStream.rangeClosed(0, SharedStatement.MAX_ROWS).toArray()).forEach(SharedStatementTests::result);
		assertThat(this.statements).map(List::size).containsExactly(SharedStatement.MAX_ROWS, 1);
	}

	/** Such a row would get a result that is older than the row itself, or none. */
	@Test
	void rowDoesNotJoinAStatementThatHasBegun() {
		List<Future<Integer>> late = new CopyOnWriteArrayList<>();
		this.statement = new SharedStatement<>(this.permits, MAX_BYTES, (rows) -> {
			int size = rows.size();
			this.statements.add(List.copyOf(rows));
			if (rows.contains(1)) {
				late.add(OtherThread.startWaiting(() -> this.statement.write(2, 0)));
			}
			return (row) -> size;
		});
		this.statement.write(1, 0);
		result(late.getFirst());
		assertThat(this.statements).containsExactly(List.of(1), List.of(2));
	}

	@Test
	void failureReachesItsWholeGroupUnwrappedAndNotTheNextOne() {
		assertThat(queue(0, 1, FAILING)).allSatisfy((row) -> assertThat(row).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(IllegalStateException.class));
		assertThat(this.statement.write(2, 0)).isEqualTo(4);
	}

	@Test
	void interruptedThreadsGetTheirResultsAndStayInterrupted() {
		List<Future<Boolean>> interrupted;
		try (Permit _ = this.permits.acquire()) {
			interrupted = IntStream.of(1, 2).mapToObj((row) -> OtherThread.startWaiting(() -> {
				Thread.currentThread().interrupt();
				return this.statement.write(row, 0) == 2 * row && Thread.interrupted();
			})).toList();
		}
		assertThat(interrupted).map(SharedStatementTests::result).containsOnly(true);
	}

	@Test
	void waitForALeaderThatHangsEnds() {
		this.statement = doubling(Duration.ofMillis(10));
		try (Permit _ = this.permits.acquire()) {
			assertThat(OtherThread.startWaiting(() -> this.statement.write(1, 0))).isNotDone();
			OtherThread.run(() -> assertThatExceptionOfType(QueryTimeoutException.class)
				.isThrownBy(() -> this.statement.write(2, 0)));
		}
	}

	@Test
	void interruptEndsTheWaitOfARead() {
		try (Permit _ = this.permits.acquire()) {
			assertThat(OtherThread.startWaiting(() -> this.statement.read(1, 0))).isNotDone();
			OtherThread.run(() -> {
				Thread.currentThread().interrupt();
				assertThat(this.statement.read(2, 0)).isNull();
				assertThat(Thread.interrupted()).isTrue();
			});
		}
	}

	@Test
	void interruptEndsTheWaitForAPermitAndStaysSet() {
		try (Permit _ = this.permits.acquire()) {
			OtherThread.run(() -> {
				Thread.currentThread().interrupt();
				this.permits.acquire().close();
				assertThat(Thread.interrupted()).isTrue();
			});
		}
	}

	@Test
	void statementThatHangsLosesItsPermit() {
		StatementPermits impatient = new StatementPermits(1, Duration.ofMillis(1));
		try (Permit _ = impatient.acquire()) {
			OtherThread.run(() -> impatient.acquire().close());
		}
	}

	@Test
	void permitIsReturnedOnlyOnce() {
		Permit lost = this.permits.acquire();
		lost.close();
		lost.close();
		assertConcurrentStatements(this.permits, 1);
	}

	@ParameterizedTest
	@CsvSource({ "16, 8", "32, 4", "200, 3" })
	void fewerStatementsRunIfThereAreManyCallers(int callers, int statements) {
		StatementPermits eight = new StatementPermits(8, NEVER);
		eight.sibling().addCallers(callers);
		assertConcurrentStatements(eight, statements);
	}

	@Test
	void callersThatHaveReturnedDoNotCount() {
		StatementPermits eight = new StatementPermits(8, NEVER);
		SharedStatement<Integer, Integer> echo = new SharedStatement<>(eight, 0, (rows) -> (row) -> row);
		IntStream.range(0, 50).forEach((row) -> echo.write(row, 0));
		assertConcurrentStatements(eight, 8);
	}

	private static void assertConcurrentStatements(StatementPermits permits, int count) {
		List<Permit> taken = new ArrayList<>();
		OtherThread.run(() -> IntStream.range(0, count).forEach((number) -> taken.add(permits.acquire())));
		Future<Permit> next = OtherThread.startWaiting(permits::acquire);
		taken.forEach(Permit::close);
		result(next).close();
	}

	private SharedStatement<Integer, Integer> doubling(Duration timeout) {
		return new SharedStatement<>(this.permits, SharedStatement.MAX_ROWS, MAX_BYTES, timeout, (rows) -> {
			this.statements.add(rows);
			Assert.state(!rows.contains(FAILING), "the connection is broken");
			return (row) -> 2 * row;
		});
	}

	/** Adds rows while the only permit is taken. */
	private List<Future<Integer>> queue(long bytes, int... rows) {
		try (Permit _ = this.permits.acquire()) {
			return IntStream.of(rows)
				.mapToObj((row) -> OtherThread.startWaiting(() -> this.statement.write(row, bytes)))
				.toList();
		}
	}

	private static <T> T result(Future<T> row) {
		return assertThat(row).succeedsWithin(OtherThread.TIMEOUT).actual();
	}

}
