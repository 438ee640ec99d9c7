package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import dev.sm.fixture.OtherThread;
import dev.sm.internal.keyed.ErasedKey;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Deliveries of a key that is being erased. */
class DeliveryGateTests extends InboxTestSupport {

	private static final String HASH = RowHash.of(KEY);

	private MessageErasure beginErasure() {
		return this.instance.runtime.beginErasure("orders", KEY);
	}

	private void erase() {
		MessageErasure erasure = beginErasure();
		inTransaction(erasure::delete);
		erasure.end();
	}

	@Test
	void rowThatWasReadBeforeTheErasureIsNotDeliveredButALaterOneIs() {
		declare(Kind.AT_LEAST_ONCE);
		send("before");
		StoredMessage read = firstRow();
		erase();
		assertThat(deliver(read)).isFalse();
		send("after");
		this.instance.runFor(A_MOMENT);
		assertThat(delivered()).containsExactly("after");
		assertThat(this.instance.runtime.beginErasure("devices", KEY)).isNull();
	}

	@Test
	void onlyOtherKeysAreDeliveredUntilTheErasureHasEnded() {
		declare(Kind.AT_LEAST_ONCE);
		MessageErasure erasure = beginErasure();
		send("held");
		this.inbox.send(OTHER_KEY, "other");
		onAnotherThread(() -> {
			deliver(firstRow());
			deliver(this.instance.table.reader().findFirstOrLast(INBOX, RowHash.of(OTHER_KEY), false).get(0));
		});
		assertThat(delivered()).containsExactly("other");
		erasure.end();
		onAnotherThread(() -> deliver(firstRow()));
		assertThat(delivered()).containsExactly("other", "held");
	}

	@Test
	void runningTransactionalListenerRollsBackAndRunsAgainIfTheErasureDoesNotCommit() {
		declare(Kind.TRANSACTIONAL);
		duringFirstDeliveryOf("a", () -> onAnotherThread(() -> beginErasure().end()));
		send("a");
		this.instance.runFor(A_MOMENT);
		assertThat(attempts()).containsExactly(1, 1);
		assertThat(committed()).containsExactly("a");
	}

	@Test
	void erasureWaitsForAListenerWithoutATransaction() {
		declare(Kind.AT_LEAST_ONCE);
		List<Future<?>> erasures = new ArrayList<>();
		duringFirstDeliveryOf("a", () -> erasures.add(OtherThread.startWaiting(this::beginErasure)));
		send("a");
		assertThat(deliver(firstRow())).isTrue();
		assertThat(erasures.get(0)).succeedsWithin(OtherThread.TIMEOUT);
	}

	@Test
	void listenerThatOutlastsTheWaitCanWriteNoMore() {
		declare(Kind.AT_LEAST_ONCE);
		send("a");
		DeliveryGate gate = new DeliveryGate(Duration.ZERO);
		assertThatExceptionOfType(SupersededException.class)
			.isThrownBy(() -> gate.run(List.of(firstRow()), false, () -> {
				onAnotherThread(() -> gate.close(RowHash.of(OTHER_KEY)).end());
				this.inbox.send(KEY, "allowed");
				onAnotherThread(() -> gate.close(HASH).end());
				this.inbox.send(KEY, "refused");
			}));
		ErasedKey.rejectWrite();
		assertThat(stored()).containsExactly("a", "allowed");
	}

	@ParameterizedTest
	@EnumSource(names = { "TRANSACTIONAL", "AT_LEAST_ONCE" })
	void listenerCanEraseItsOwnKey(Kind kind) {
		declare(kind);
		duringFirstDeliveryOf("forget me", () -> {
			erase();
			this.inbox.send(OTHER_KEY, "forgotten");
		});
		send("forget me", "personal data");
		this.instance.runFor(A_WHILE);
		assertThat(committed()).containsExactly("forget me", "forgotten");
		assertThat(stored()).isEmpty();
	}

}
