package dev.sm.internal.message;

import java.util.List;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.schema.RowHash;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The order of messages after the database has failed over, or was imported. */
class InboxFailoverTests extends InboxTestSupport {

	private final EmulatedPostgreSql server = (EmulatedPostgreSql) this.database;

	InboxFailoverTests() {
		super(new EmulatedPostgreSql());
	}

	@BeforeEach
	void sendFirstMessage() {
		declare(Kind.TRANSACTIONAL);
		this.server.setNextNumber(500);
		send("first");
	}

	@Test
	void messageThatAFailoverBringsBackIsNotOvertaken() {
		send("second");
		StoredMessage second = lastRow();
		// the new server has missed the commit that deleted the first message
		this.server.failOver();
		assertThat(deliver(stale(second))).isFalse();
		this.instance.runDueTasks();
		assertThat(committed()).containsExactly("first", "second");
	}

	@Test
	void messageThatIsStillFirstCommitsAfterAFailover() {
		send("second");
		scheduleOverdue("timer");
		StoredMessage first = stale(firstRow());
		this.server.failOver();
		assertThat(deliver(first)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failoverSinceAReadIsDetectedWhetherOrNotTheMonitorHasSeenIt(boolean monitorHasSeenIt) {
		MessageReader reader = this.instance.table.reader();
		StoredMessage row = firstRow();
		assertThat(reader.mayHaveFailedOverSince(row)).isFalse();
		this.server.failOver();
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
		this.server.failOver();
		deliver(stale(timer));
		assertThat(committed()).containsExactly("timer");
	}

	@Test
	void rowsOfADemotedPrimaryAreNotDelivered() {
		this.server.demote();
		this.instance.runDueTasks();
		assertThat(delivered()).isEmpty();
	}

	@Test
	void sendAdvancesASequenceThatWasSetBack() {
		this.server.setNextNumber(1);
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

	@Test
	void sendAdvancesASequenceThatIsBehindTheRowsOfANewServer() {
		this.server.direct.update("update sm_message set seq = 5000000");
		this.server.failOver();
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

	@Test
	void sendStopsConnectionsFromCachingNumbers() {
		this.server.alterSequence("cache 2");
		send("second");
		assertThat(this.server.direct.queryForObject("select cache from information_schema.sequences", Long.class))
			.isOne();
	}

	@Test
	void sendIsRefusedIfItMayNotRepairTheSequence() {
		this.server.setNextNumber(1);
		this.server.forbidChangesOfTheSequence();
		assertThatIllegalStateException().isThrownBy(() -> send("second"))
			.withMessageContaining("Run this as its owner");
	}

	@Test
	void sendThatWouldOvertakeAnImportedRowFailsAndTheNextRepairs() {
		this.server.direct.update("update sm_message set seq = 1000");
		assertThatIllegalStateException().isThrownBy(() -> send("refused")).withMessageContaining("Send it again");
		send("second");
		assertThat(stored()).containsExactly("first", "second");
	}

}
