package dev.sm.internal.message;

import java.sql.SQLException;
import java.util.List;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.MessageReader;
import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The order of messages after the database has failed over, or was imported. */
class InboxFailoverTests extends InboxTestSupport {

	InboxFailoverTests() {
		super(Dialect.POSTGRESQL);
	}

	@BeforeEach
	void sendFirstMessage() {
		declare(Kind.TRANSACTIONAL);
		setNextNumber(500);
		send("first");
	}

	@Test
	void messageRestoredByAFailoverIsNotOvertaken() {
		send("second");
		StoredMessage second = lastRow();
		// the new server has missed the commit that deleted the first message
		this.database.failOver();
		assertThat(deliver(stale(second))).isFalse();
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("first", "second");
	}

	@Test
	void messageThatIsStillFirstCommitsAfterAFailover() {
		send("second");
		scheduleOverdue("timer");
		StoredMessage first = stale(firstRow());
		this.database.failOver();
		assertThat(deliver(first)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failoverSinceAReadIsDetectedWhetherOrNotTheMonitorHasSeenIt(boolean monitorHasSeenIt) {
		MessageReader reader = this.instance.table.reader();
		StoredMessage row = firstRow();
		assertThat(reader.mayHaveFailedOverSince(row)).isFalse();
		this.database.failOver();
		if (monitorHasSeenIt) {
			this.instance.pauseFor(A_WHILE);
			this.instance.monitor.tick();
		}
		assertThat(reader.mayHaveFailedOverSince(row)).isTrue();
	}

	@Test
	void timerNeedNotWaitForMessagesAfterAFailover() {
		scheduleOverdue("timer");
		String hash = RowHash.of(KEY);
		StoredMessage timer = this.instance.table.reader().read(INBOX, List.of(hash), 1, 1, 0).get(hash).get(0);
		this.database.failOver();
		deliver(stale(timer));
		assertThat(committed()).containsExactly("timer");
	}

	@Test
	void rowsOfADemotedPrimaryAreNotDelivered() {
		this.database.setReadOnly(true);
		this.instance.runDueTasks();
		assertThat(delivered()).isEmpty();
	}

	@Test
	void sendAdvancesASequenceThatWasSetBack() {
		setNextNumber(1);
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

	@Test
	void sendAdvancesASequenceThatIsBehindTheRowsOfANewServer() {
		this.database.admin.update("update sm_message set seq = 5000000");
		this.database.failOver();
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

	@Test
	void sendDisablesCachingOfSequenceNumbers() {
		this.database.admin.execute("alter sequence numbers cache 2; comment on sequence numbers is 'another file'");
		send("second");
		assertThat(this.database.admin.queryForObject("select cache from information_schema.sequences", Long.class))
			.isOne();
	}

	@Test
	void sendFailsWithoutPermissionToRepairTheSequence() {
		setNextNumber(1);
		this.database.beforeNext("setval", (sql) -> {
			throw new SQLException("permission denied", "42501");
		});
		assertThatIllegalStateException().isThrownBy(() -> send("second"))
			.withMessageContaining("Run this as its owner");
	}

	@Test
	void sendThatWouldOvertakeAnImportedRowFailsAndTheNextSendRepairsTheSequence() {
		this.database.admin.update("update sm_message set seq = 1000");
		assertThatIllegalStateException().isThrownBy(() -> send("refused")).withMessageContaining("Send it again");
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

	/** Does what {@code setval} does, which keeps the sequence's file. */
	private void setNextNumber(long number) {
		this.database.admin.execute("alter sequence numbers restart with " + number);
	}

}
