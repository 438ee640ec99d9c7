package dev.sm.internal.state.table;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

import dev.sm.internal.fence.OtherThread;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Which writes share a statement, and what follows if it fails. {@link RowUpdateTests}
 * has the statement itself, which needs a real PostgreSQL.
 */
class SharedUpdateTests {

	/** A word that only the shared statement has. */
	private static final String SHARED = "ordinality";

	/** Eight tenths of the default pool. */
	private static final int SINGLE_WRITES = 8;

	private static final StateKey KEY = new StateKey("orders", "texts", "key");

	private final CompletableFuture<Void> released = new CompletableFuture<>();

	private final List<CompletableFuture<Void>> slowWrites = new ArrayList<>();

	private final AtomicBoolean shared = new AtomicBoolean();

	private final StateRow stored = row("stored");

	private TestDatabase database;

	private Owner owner;

	private JdbcStateTable table;

	@AfterEach
	void close() throws SQLException {
		endSlowWrites();
		this.database.close();
	}

	@Test
	void writeUsesItsOwnStatementWhileAPermitIsAvailable() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES - 1);
		assertWrittenAlone(() -> replace(this.stored, row("next")));
	}

	@Test
	void writesThatHaveEndedReturnTheirPermits() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		endSlowWrites();
		assertWrittenAlone(() -> replace(this.stored, row("next")));
	}

	@ParameterizedTest
	@ValueSource(strings = { "22021", "23514", "40001", "40P01", "42501", "P0001" })
	void updateIsRetriedSeparatelyIfTheDatabaseRejectsARowOfTheSharedStatement(String sqlState) {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		failSharedStatement(sqlState);
		assertThat(replace(this.stored, row("next"))).isTrue();
		assertThat(this.shared).isTrue();
		assertThat(this.table.read(KEY).json).asString().isEqualTo("next");
	}

	@ParameterizedTest
	@ValueSource(strings = { "08006", "40003", "57P01" })
	void updateIsNotRetriedIfTheSharedStatementMayHaveCommitted(String sqlState) {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		failSharedStatement(sqlState);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> replace(this.stored, row("next")));
		assertThat(this.table.read(KEY).json).asString().isEqualTo("stored");
	}

	@Test
	void deleteAndInsertAreNotShared() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		assertWrittenAlone(() -> replace(this.stored, StateRow.ABSENT));
		assertWrittenAlone(() -> replace(StateRow.ABSENT, row("new")));
	}

	@Test
	void updateWithAReceiptIsNotShared() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		List<Receipt> receipts = List.of(new Receipt("request", "fingerprint", new byte[] { '1' }, Long.MAX_VALUE));
		assertWrittenAlone(
				() -> this.table.replaceAndCommit(KEY, this.stored, row("next"), receipts, this.owner.shard));
	}

	@Test
	void largeValueIsNotShared() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		assertWrittenAlone(() -> replace(this.stored, row("x".repeat(16 * 1024))));
	}

	@Test
	void updateIsNotSharedIfItsThreadMayHoldAConnection() {
		start(Dialect.POSTGRESQL, SINGLE_WRITES);
		this.owner.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
		assertWrittenAlone(() -> this.owner.transactions.execute((status) -> replace(this.stored, row("next"))));
	}

	@Test
	void updateIsNotSharedOnMySql() {
		start(Dialect.MYSQL, SINGLE_WRITES);
		assertWrittenAlone(() -> replace(this.stored, row("next")));
	}

	/**
	 * Stores the key, and begins writes of other keys that the database does not answer.
	 */
	private void start(Dialect dialect, int slowWrites) {
		this.database = new TestDatabase(dialect, Owner.SCHEMA);
		this.owner = new Owner(this.database, 1, 0);
		this.table = new JdbcStateTable(this.owner.fence, this.owner.monitor, Owner.SCHEMA);
		this.owner.fence.raise(this.owner.shard, List::of);
		replace(StateRow.ABSENT, this.stored);
		for (int i = 0; i < slowWrites; i++) {
			StateKey key = new StateKey("orders", "texts", "slow" + i);
			CompletableFuture<Void> sent = new CompletableFuture<>();
			this.database.afterNext(Step.WRITE, () -> {
				sent.complete(null);
				this.released.join();
			});
			this.slowWrites.add(OtherThread.start(
					() -> this.table.replaceAndCommit(key, StateRow.ABSENT, row("slow"), List.of(), this.owner.shard)));
			assertThat(sent).succeedsWithin(OtherThread.TIMEOUT);
		}
	}

	private void endSlowWrites() {
		this.released.complete(null);
		this.slowWrites.forEach((write) -> assertThat(write).succeedsWithin(OtherThread.TIMEOUT));
	}

	private void failSharedStatement(String sqlState) {
		this.database.beforeNext(SHARED, (sql) -> {
			this.shared.set(true);
			throw new SQLException("the statement has failed", sqlState);
		});
	}

	private void assertWrittenAlone(BooleanSupplier write) {
		failSharedStatement("P0001");
		assertThat(write.getAsBoolean()).isTrue();
		assertThat(this.shared).isFalse();
	}

	private boolean replace(StateRow expected, StateRow next) {
		return this.table.replaceAndCommit(KEY, expected, next, List.of(), this.owner.shard);
	}

	private static StateRow row(String text) {
		return new StateRow(StateRow.nextVersion(), text.getBytes(StandardCharsets.UTF_8), 1);
	}

}
