package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.RaiseRecord;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.storage.StepResult;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Commands of a migration that meet the open transaction of another instance, on H2. */
class MigrationLocksTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final Guard GUARD = new Guard("p", 7);

	private static final byte[] KEY = Utf8.bytes("k");

	private static final String TOKEN = "p:7:1";

	private static final NodeRecord ABORTED = new NodeRecord(8, Stage.SETTLE, "f");

	private static final Step WRITE_ON_OLD_NODE = new Step(GUARD, Place.SOURCE,
			List.of(new MigrationCommand.Operation(putOf(KEY, Utf8.bytes("new")), null)));

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=" + TIMEOUT.toMillis();

	private final NodeStorage node = JdbcNodes.DEFAULT
		.create(new NodeConfig("n1", this.url, null, null, TIMEOUT, null));

	private final SingleConnectionDataSource otherConnection = new SingleConnectionDataSource(this.url, true);

	private final JdbcTemplate other = new JdbcTemplate(this.otherConnection);

	private KeyCopy copy;

	@BeforeEach
	void beginMove() {
		this.otherConnection.setAutoCommit(false);
		run(new RaiseRecord("p", new NodeRecord(GUARD.migrationId(), Stage.RUN, "f")));
		run(putOf(KEY, Utf8.bytes("old")));
		this.copy = run(new Peek(GUARD, List.of(KEY), Long.MAX_VALUE)).get(0).copy();
	}

	@AfterEach
	void close() {
		this.otherConnection.destroy();
		this.node.close();
	}

	@Test
	void keyThatIsBeingWrittenIsNotMarked() {
		this.other.update("update sm_entry set entry_value = ?", (Object) Utf8.bytes("new"));
		Mark mark = new Mark(GUARD, List.of(new MigrationCommand.Marking(KEY, this.copy, TOKEN)));
		assertThat(runBehindTheOther(mark)).containsExactly(false);
	}

	@Test
	void writeOfAKeyThatIsLeavingIsRedirected() {
		this.other.update("delete from sm_entry");
		assertThat(runBehindTheOther(WRITE_ON_OLD_NODE)).containsExactly(StepResult.redirect(null));
	}

	@Test
	void writeOfAKeyThatHasExpiredMeanwhileIsRedirected() {
		this.other.update("update sm_entry set expires_at = 1");
		assertThat(runBehindTheOther(WRITE_ON_OLD_NODE)).containsExactly(StepResult.redirect(null));
	}

	@Test
	void copyThatAnotherInstanceIsPromotingDoesNotOverwriteItsWrite() {
		run(new MigrationCommand.Stage(GUARD, List.of(new MigrationCommand.Staging(TOKEN, this.copy))));
		this.other.update("delete from sm_staged");
		this.other.update("update sm_entry set entry_value = ?", (Object) Utf8.bytes("new"));
		runBehindTheOther(new Promote(GUARD, false, List.of(new KeyMove(KEY, TOKEN))));
		assertThat(run(NodeCommand.Get.of(KEY))).map(Utf8::text).containsExactly("new");
	}

	@Test
	void writeIsRejectedIfTheRecordIsBeingRaised() {
		beginAbort();
		assertThatExceptionOfType(PhaseMismatchException.class).isThrownBy(() -> runBehindTheOther(WRITE_ON_OLD_NODE));
	}

	@Test
	void recordThatIsBeingRaisedIsNotLowered() {
		beginAbort();
		NodeRecord closed = new NodeRecord(GUARD.migrationId(), Stage.CLOSED, "f");
		assertThat(runBehindTheOther(new RaiseRecord("p", closed))).isEqualTo(ABORTED);
	}

	/** Otherwise the controller could revoke the lease before the write commits. */
	@Test
	void writeLocksItsWriterLease() {
		this.other.execute("select id from sm_writer_lease for update");
		assertThat(runBehindTheOther(putOf(KEY, Utf8.bytes("new")))).isTrue();
	}

	@Test
	void drainWaitsForATransactionThatHoldsTheWriterLease() {
		this.other.execute("select id from sm_writer_lease for update");
		assertThat(runBehindTheOther(new MigrationCommand.Drain())).isTrue();
	}

	private void beginAbort() {
		this.other.update("update sm_record set record = ?", (Object) Utf8.bytes(ABORTED.format()));
	}

	/** Asserts that a command waits for the other transaction, and then commits that. */
	private <R> R runBehindTheOther(NodeCommand<R> command) {
		CompletableFuture<R> response = this.node.execute(command).toCompletableFuture();
		await().until(() -> response.isDone() || isASessionBlocked());
		assertThat(response).isNotDone();
		this.other.execute("commit");
		return Futures.join(response);
	}

	private boolean isASessionBlocked() {
		return this.other.queryForObject("select count(blocker_id) from information_schema.sessions", Long.class) > 0;
	}

	private <R> R run(NodeCommand<R> command) {
		return Futures.join(this.node.execute(command));
	}

}
