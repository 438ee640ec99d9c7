package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SessionStateMachineTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private static final long SECOND = 1_000_000_000L;

	/** Close to the overflow of the monotonic clock. */
	private static final long START = Long.MAX_VALUE - 5 * SECOND;

	private final SessionStateMachine machine = new SessionStateMachine(TTL);

	@Test
	void opensASessionWhenStarted() {
		assertThat(this.machine.on(new SessionEvent.Start(), START)).containsExactly(new SessionAction.Open(TTL));
	}

	@Test
	void validityCountsFromWhenTheRequestWasSent() {
		open();
		assertThat(this.machine.session()).hasValueSatisfying((validity) -> {
			assertThat(validity.checkValidAt(START + 9 * SECOND - 1)).isTrue();
			assertThat(validity.checkValidAt(START + 9 * SECOND)).isFalse();
		});
	}

	@Test
	void renewsEveryQuarterOfTheTtlWhetherConfirmedOrNot() {
		open();
		for (long at = 5 * SECOND / 2; at < 9 * SECOND; at += 5 * SECOND / 2) {
			assertThat(this.machine.wakeUpAtNanos()).hasValue(START + at);
			assertThat(tick(START + at)).containsExactly(new SessionAction.Renew("s1"));
		}
	}

	@Test
	void confirmedRenewalExtendsValidityFromWhenItWasSent() {
		open();
		tick(START + 3 * SECOND);
		this.machine.on(new SessionEvent.Renewed("s1", START + 3 * SECOND), START + 5 * SECOND);
		assertThat(this.machine.session().orElseThrow().validUntilNanos()).isEqualTo(START + 12 * SECOND);
	}

	@Test
	void reorderedResponsesNeverShortenValidity() {
		open();
		this.machine.on(new SessionEvent.Renewed("s1", START + 4 * SECOND), START + 5 * SECOND);
		this.machine.on(new SessionEvent.Renewed("s1", START + 2 * SECOND), START + 6 * SECOND);
		assertThat(this.machine.session().orElseThrow().validUntilNanos()).isEqualTo(START + 13 * SECOND);
	}

	@Test
	void failedRenewalIsRetriedBeforeTheNextRegularRenewal() {
		open();
		tick(START + 3 * SECOND);
		long now = START + 3 * SECOND + 1;
		assertThat(this.machine.on(new SessionEvent.RenewFailed("s1", "away"), now)).isEmpty();
		assertThat(this.machine.lastError()).isEqualTo("away");
		assertThat(this.machine.wakeUpAtNanos().getAsLong() - now).isBetween(1L, SECOND);
	}

	@Test
	void endedSessionStaysInvalidAfterALateResponse() {
		open();
		SessionValidity validity = this.machine.session().orElseThrow();
		List<SessionAction> actions = this.machine.on(new SessionEvent.Renewed("s1", START + 8 * SECOND),
				START + 9 * SECOND);
		assertThat(actions).contains(new SessionAction.Ended(validity, "it was not renewed in time"),
				new SessionAction.Open(TTL));
		assertThat(validity.checkValidAt(START + SECOND)).isFalse();
	}

	@Test
	void reasonForTheEndOfASessionIncludesTheLastError() {
		open();
		SessionValidity validity = this.machine.session().orElseThrow();
		this.machine.on(new SessionEvent.RenewFailed("s1", "read-only"), START + 8 * SECOND);
		assertThat(this.machine.on(new SessionEvent.Tick(), START + 9 * SECOND))
			.contains(new SessionAction.Ended(validity, "it was not renewed in time (read-only)"));
	}

	@Test
	void sessionThatEndedInAnOutageIsClosedAgainWhenTheStoreIsBack() {
		open();
		assertThat(tick(START + 9 * SECOND)).contains(new SessionAction.Close("s1"));
		long now = START + 9 * SECOND;
		for (int i = 0; i < 50; i++) {
			this.machine.on(new SessionEvent.OpenFailed("away"), now);
			assertThat(this.machine.wakeUpAtNanos().getAsLong() - now).isBetween(1L, SECOND / 2);
			now = this.machine.wakeUpAtNanos().getAsLong();
			assertThat(tick(now)).containsExactly(new SessionAction.Open(TTL));
		}
		assertThat(this.machine.on(new SessionEvent.Opened("s2", TTL, now), now))
			.contains(new SessionAction.Close("s1"));
	}

	@Test
	void lostSessionIsReplaced() {
		open();
		assertThat(this.machine.on(new SessionEvent.Lost("s1"), START + SECOND)).hasSize(2)
			.last()
			.isEqualTo(new SessionAction.Open(TTL));
		assertThat(this.machine.session()).isEmpty();
	}

	@Test
	void newSessionIsFlaggedIfTheStoreHasJustLostThePreviousSession() {
		open();
		assertThat(this.machine.session().orElseThrow().afterLoss()).isFalse();
		this.machine.on(new SessionEvent.Lost("s1"), START + SECOND);
		this.machine.on(new SessionEvent.Opened("s2", TTL, START + SECOND), START + SECOND);
		assertThat(this.machine.session().orElseThrow().afterLoss()).isTrue();
		this.machine.on(new SessionEvent.Tick(), START + 30 * SECOND);
		this.machine.on(new SessionEvent.Opened("s3", TTL, START + 30 * SECOND), START + 30 * SECOND);
		assertThat(this.machine.session().orElseThrow().afterLoss()).isFalse();
	}

	@Test
	void lossOfAnEarlierSessionIsIgnored() {
		open();
		assertThat(this.machine.on(new SessionEvent.Lost("s0"), START + SECOND)).isEmpty();
		assertThat(this.machine.session()).isPresent();
	}

	@Test
	void sessionIsClosedIfItHasExpiredWhenTheOpenResponseArrives() {
		this.machine.on(new SessionEvent.Start(), START);
		assertThat(this.machine.on(new SessionEvent.Opened("s1", TTL, START), START + 9 * SECOND))
			.containsExactly(new SessionAction.Close("s1"));
		assertThat(this.machine.session()).isEmpty();
	}

	@Test
	void stopEndsAndClosesTheSession() {
		open();
		assertThat(this.machine.on(new SessionEvent.Stop(), START + SECOND)).hasSize(2)
			.last()
			.isEqualTo(new SessionAction.Close("s1"));
		assertThat(this.machine.wakeUpAtNanos()).isEmpty();
	}

	@Test
	void sessionThatTheStoreHasLostIsInvalidImmediately() {
		open();
		SessionValidity validity = this.machine.session().orElseThrow();
		this.machine.on(new SessionEvent.Lost("s1"), START + SECOND);
		assertThat(validity.checkValidAt(START + SECOND)).isFalse();
	}

	@Test
	void renewalOfAnEarlierSessionDoesNotExtendTheCurrentSession() {
		open();
		this.machine.on(new SessionEvent.Renewed("s0", START + SECOND), START + SECOND);
		assertThat(this.machine.session().orElseThrow().validUntilNanos()).isEqualTo(START + 9 * SECOND);
	}

	@Test
	void pendingRenewalDoesNotReviveASessionThatWasFoundExpired() {
		open();
		SessionValidity validity = this.machine.session().orElseThrow();
		assertThat(validity.checkValidAt(START + 9 * SECOND)).isFalse();
		this.machine.on(new SessionEvent.Renewed("s1", START + 8 * SECOND), START + 8 * SECOND);
		assertThat(validity.checkValidAt(START + 9 * SECOND)).isFalse();
	}

	@Test
	void wakesUpAtTheEndOfTheSessionIfThatComesBeforeTheNextRenewal() {
		open();
		tick(START + 8 * SECOND);
		assertThat(this.machine.wakeUpAtNanos()).hasValue(START + 9 * SECOND);
	}

	@Test
	void suspendedInstanceHasNoSessionUntilItIsStartedAgain() {
		open();
		SessionValidity validity = this.machine.session().orElseThrow();
		assertThat(this.machine.on(new SessionEvent.Suspend("stuck"), START + SECOND))
			.containsExactly(new SessionAction.Ended(validity, "stuck"), new SessionAction.Close("s1"));
		assertThat(this.machine.on(new SessionEvent.Start(), START + SECOND))
			.containsExactly(new SessionAction.Open(TTL));
	}

	@Test
	void validityIsShorterIfTheStoreGrantsAShorterTtl() {
		this.machine.on(new SessionEvent.Start(), START);
		this.machine.on(new SessionEvent.Opened("s1", Duration.ofSeconds(2), START), START);
		this.machine.on(new SessionEvent.Renewed("s1", START + SECOND), START + SECOND);
		assertThat(this.machine.session().orElseThrow().checkValidAt(START + 3 * SECOND)).isFalse();
	}

	@Test
	void sessionThatOpensAfterShutdownIsClosed() {
		this.machine.on(new SessionEvent.Start(), START);
		this.machine.on(new SessionEvent.Stop(), START);
		assertThat(this.machine.on(new SessionEvent.Opened("s1", TTL, START), START))
			.containsExactly(new SessionAction.Close("s1"));
	}

	private void open() {
		this.machine.on(new SessionEvent.Start(), START);
		this.machine.on(new SessionEvent.Opened("s1", TTL, START), START + SECOND);
	}

	private List<SessionAction> tick(long now) {
		return this.machine.on(new SessionEvent.Tick(), now);
	}

}
