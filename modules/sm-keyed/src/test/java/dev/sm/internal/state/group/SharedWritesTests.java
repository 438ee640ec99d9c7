package dev.sm.internal.state.group;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.concurrent.StatementPermits;
import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.fence.TestDatabase.Step;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.group.KeyWrite.Kind;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.Sharing;
import dev.sm.internal.state.table.StateRow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which writes share a group, and what follows if it fails. Each test begins with a write
 * that holds the only permit.
 */
class SharedWritesTests extends GroupTestSupport {

	private final CompletableFuture<Void> released = new CompletableFuture<>();

	private final LongAdder rejectedGroups = new LongAdder();

	private final List<Future<Boolean>> waiting = new ArrayList<>();

	private final SharedWrites writes = new SharedWrites(this.table, new StatementPermits(1, Duration.ofDays(1)),
			this.rejectedGroups);

	private final TestDatabase database;

	private CompletableFuture<Void> slowWrite;

	SharedWritesTests() {
		TestDatabase database = new TestDatabase(Dialect.MYSQL, Owner.SCHEMA);
		super(database);
		this.database = database;
	}

	@BeforeEach
	void holdThePermit() {
		CompletableFuture<Void> sent = new CompletableFuture<>();
		this.database.afterNext(Step.WRITE, () -> {
			sent.complete(null);
			this.released.join();
		});
		this.slowWrite = OtherThread.start(() -> commit(plain("slow", this.shard, Kind.INSERT)));
		assertThat(sent).succeedsWithin(OtherThread.TIMEOUT);
	}

	@AfterEach
	void close() throws SQLException {
		this.released.complete(null);
		assertThat(this.slowWrite).succeedsWithin(OtherThread.TIMEOUT);
		this.database.close();
	}

	@ParameterizedTest
	@EnumSource(names = { "INSERT", "UPDATE", "DELETE" })
	void rowsThatWaitShareAStatement(Kind kind) {
		queue(plain("ada", this.shard, kind), plain("bob", this.otherShard, kind));
		assertThat(this.database.stepsOf(() -> assertThat(results()).containsOnly(true))).containsOnlyOnce(Step.WRITE);
	}

	@Test
	void writesWithReceiptsShareACommitWhateverTheirKind() {
		queue(withReceipt("ada", Kind.INSERT), withReceipt("bob", Kind.DELETE));
		assertThat(this.database.stepsOf(() -> assertThat(results()).containsOnly(true))).containsOnlyOnce(Step.COMMIT);
		assertThat(receipts()).containsOnly("ada", "bob");
	}

	@Test
	void writesThatNeedDifferentStatementsAreAllStored() {
		queue(plain("ada", this.shard, Kind.UPDATE), plain("bob", this.shard, Kind.DELETE),
				withReceipt("eve", Kind.UPDATE));
		assertThat(results()).containsOnly(true);
		assertThat(List.of("ada", "bob", "eve")).map(this::text).containsExactly("for ada", null, "for eve");
		assertThat(receipts()).containsOnly("eve");
	}

	@Test
	void groupEndsBeforeItExceedsThePacket() {
		String fifth = "x".repeat(TestDatabase.MAX_PACKET_BYTES / 5);
		queue(insert("ada", fifth), insert("bob", fifth));
		assertThat(this.database.stepsOf(this::results)).containsExactly(Step.WRITE, Step.WRITE);
	}

	@Test
	void writeThatExceedsThePacketWithItsReceiptIsLeftToItsCaller() {
		Write small = withReceipt("ada", Kind.INSERT).write;
		queue(new KeyWrite(keyOf("ada"), this.shard, new Write(StateRow.ABSENT,
				row("x".repeat(TestDatabase.MAX_PACKET_BYTES / 3)), small.outbox(), small.receipts())));
		assertThat(results()).containsOnly(false);
	}

	@ParameterizedTest
	@CsvSource({ "22021, 0", "23514, 0", "40001, 0", "40P01, 0", "42501, 0", "P0001, 0", "21000, 0", "55P03, 0",
			"45000, 0", "HY000, 1205", "HY000, 1644", "HY000, 3819" })
	void groupThatTheDatabaseRejectsIsCountedAndLeftToItsCallers(String sqlState, int code) {
		failGroup(new SQLException("the statement has failed", sqlState, code));
		assertThat(results()).containsExactly(false, false);
		assertThat(this.rejectedGroups.sum()).isOne();
	}

	@Test
	void groupThatATriggerRejectsWithItsOwnCodeIsLeftToItsCallers() {
		failGroup(new PSQLException(new ServerErrorMessage("SERROR\0CAB123\0Mfrozen\0Rexec_stmt_raise\0")));
		assertThat(results()).containsExactly(false, false);
	}

	@ParameterizedTest
	@ValueSource(strings = { "08006", "40003", "57P01" })
	void groupThatMayHaveCommittedFailsItsCallers(String sqlState) {
		failGroup(new SQLException("the statement has failed", sqlState));
		this.released.complete(null);
		assertThat(this.waiting).allSatisfy((write) -> assertThat(write).failsWithin(OtherThread.TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(DataAccessException.class));
		assertThat(this.rejectedGroups.sum()).isZero();
	}

	@Test
	void largeValueDoesNotWait() {
		OtherThread.run(() -> assertThat(commit(insert("ada", "x".repeat(Sharing.MAX_ROW_BYTES)))).isTrue());
	}

	@Test
	void threadThatMayHoldAConnectionDoesNotWait() {
		KeyWrite write = plain("ada", this.shard, Kind.UPDATE);
		this.owner.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
		OtherThread
			.run(() -> this.owner.transactions.executeWithoutResult((status) -> assertThat(commit(write)).isTrue()));
	}

	@Test
	void keysShareNothingIfReplicasRepeatTheStatements() {
		this.database.setBinlogFormat("STATEMENT");
		assertThat(new JdbcStateTable(this.owner.fence, this.owner.monitor, Owner.SCHEMA).sharing())
			.isEqualTo(Sharing.NONE);
	}

	private void failGroup(SQLException failure) {
		queue(plain("ada", this.shard, Kind.UPDATE), plain("bob", this.shard, Kind.UPDATE));
		this.database.beforeNext("skip locked", (sql) -> {
			throw failure;
		});
	}

	private KeyWrite withReceipt(String key, Kind kind) {
		return write(key, this.shard, kind, List.of(key), () -> {
		});
	}

	private void queue(KeyWrite... members) {
		for (KeyWrite member : members) {
			this.waiting.add(OtherThread.startWaiting(() -> commit(member)));
		}
	}

	private boolean commit(KeyWrite member) {
		return this.writes.commit(member.key, member.shard, member.write);
	}

	private List<Boolean> results() {
		this.released.complete(null);
		return this.waiting.stream()
			.map((write) -> assertThat(write).succeedsWithin(OtherThread.TIMEOUT).actual())
			.toList();
	}

}
