package dev.sm.internal.fence;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** What states and inboxes are told about the transaction of their thread. */
class OpenTransactionsTests {

	private final TestDatabase database = new TestDatabase(Dialect.H2, FencedInstance.SCHEMA);

	private final FencedInstance instance = new FencedInstance(this.database);

	private final JdbcFencedTransactions fence = this.instance.fence;

	private final List<Outcome> outcomes = new ArrayList<>();

	@AfterEach
	void close() throws SQLException {
		this.database.close();
	}

	@Test
	void transactionIsOpenUntilTheDatabaseHasCommittedIt() {
		List<String> open = new ArrayList<>();
		List<String> ended = new ArrayList<>();
		Consumer<String> look = (phase) -> {
			if (this.fence.transactions().hasTransaction()) {
				open.add(phase);
			}
			if (this.fence.transactions().isAfterTransaction()) {
				ended.add(phase);
			}
		};
		this.database.beforeNext(Step.COMMIT, () -> look.accept("commit"));
		inTransaction((status) -> {
			look.accept("work");
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					look.accept("after commit");
				}

				@Override
				public void afterCompletion(int outcome) {
					look.accept("after completion");
				}

			});
		});
		look.accept("later");
		assertThat(open).containsExactly("work", "commit");
		assertThat(ended).containsExactly("after commit", "after completion");
		assertThat(this.outcomes).containsExactly(Outcome.COMMITTED);
	}

	@Test
	void rollbackIsReportedOnce() {
		inTransaction(TransactionStatus::setRollbackOnly);
		assertThat(this.outcomes).containsExactly(Outcome.ROLLED_BACK);
	}

	@ParameterizedTest(name = "Spring translates the error: {0}")
	@ValueSource(booleans = { false, true })
	void failedCommitHasAnUnknownOutcome(boolean translated) {
		this.database.afterNext(Step.COMMIT, () -> {
			throw new SQLException("no answer", translated ? "08006" : null);
		});
		assertThatRuntimeException().isThrownBy(() -> inTransaction((status) -> this.instance.write()));
		assertThat(this.outcomes).containsExactly(Outcome.UNKNOWN);
	}

	@Test
	void timeoutInACallbackBeforeTheCommitIsReportedAsARollback() {
		TransactionSynchronization timesOut = new TransactionSynchronization() {

			@Override
			public void beforeCommit(boolean readOnly) {
				throw new TransactionTimedOutException("too late");
			}

		};
		assertThatRuntimeException().isThrownBy(
				() -> inTransaction((status) -> TransactionSynchronizationManager.registerSynchronization(timesOut)));
		assertThat(this.outcomes).containsExactly(Outcome.ROLLED_BACK);
	}

	@Test
	void atomicStatementsRollBackWithTheTransactionOfTheirCaller() {
		inTransaction((status) -> {
			assertThat(this.fence.transactions().atomically(this::writeAndCount)).isOne();
			status.setRollbackOnly();
		});
		assertThat(this.instance.written()).isZero();
	}

	@Test
	void atomicStatementsWithoutATransactionCommitTogetherOrNotAtAll() {
		assertThatIllegalStateException().isThrownBy(() -> this.fence.transactions().atomically(() -> {
			this.instance.write();
			throw new IllegalStateException("the second statement fails");
		}));
		assertThat(this.fence.transactions().atomically(this::writeAndCount)).isOne();
	}

	private int writeAndCount() {
		this.instance.write();
		return this.instance.written();
	}

	private void inTransaction(Consumer<TransactionStatus> work) {
		this.instance.transactions.executeWithoutResult((status) -> {
			this.fence.joinPrimaryTransaction(new LosableShard("7", 1)).outcomeListeners().add(this.outcomes::add);
			work.accept(status);
		});
	}

}
