package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.polling.PollingBackend.SessionState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static dev.sm.internal.coordination.FixedDeadline.DISTANT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** An instance with a session, on a server that loses data or is a copy of another. */
class GuardedBackendTests {

	private static final Duration TTL = Duration.ofHours(1);

	/** How far a server's revision jumps after a failover. */
	private static final long FAILOVER_JUMP = 1L << 30;

	private final ScriptedBackend server = new ScriptedBackend();

	/** Polls another server, so that only the test decides when this one is read. */
	private final StorePoller poller = new StorePoller("idle", new ScriptedBackend(), Duration.ofMinutes(1), null);

	private final GuardedBackend backend = newInstance();

	@BeforeEach
	void openSession() {
		this.backend.openSession("own", TTL, DISTANT);
		renew();
		list();
	}

	@AfterEach
	void close() {
		this.poller.close();
	}

	@Test
	void storeThatWentBackIsNotUsedUntilTheHolderKnowsThatItsSessionIsLost() {
		this.server.revision--;
		assertRefused(this::list);
		assertRefused(() -> this.backend.get("/k", DISTANT));
		assertRefused(() -> this.backend.changesAfter(0, DISTANT));
		assertRefused(() -> this.backend.commit(Transaction.builder().build(), DISTANT));
		assertThat(renew()).isFalse();
		assertThat(list().revision()).isEqualTo(this.server.revision);
	}

	@Test
	void restoreThatTheRevisionHidesEndsTheSession() {
		this.server.restores++;
		assertRefused(this::list);
		assertThat(renew()).isFalse();
	}

	@Test
	void failoverToAReplicaThatLacksARenewalEndsTheSession() {
		loseRenewals();
		this.server.revision += FAILOVER_JUMP;
		assertRefused(this::list);
		assertThat(renew()).isFalse();
	}

	@Test
	void failoverThatLosesNothingKeepsTheSession() {
		this.server.revision += FAILOVER_JUMP;
		list();
		assertThat(renew()).isTrue();
	}

	@Test
	void lossOfRenewalsAloneKeepsTheSession() {
		loseRenewals();
		this.backend.sessions(DISTANT);
		list();
		this.server.revision++;
		list();
		assertThat(renew()).isTrue();
	}

	@Test
	void renewalThatFindsItsSessionGoneKeepsNewInstancesOut() {
		this.server.sessions.clear();
		assertThat(renew()).isFalse();
		assertNewInstancesWaitForOneTtl();
	}

	@Test
	void readThatFindsTheOwnSessionGoneKeepsNewInstancesOut() {
		this.server.sessions.clear();
		this.backend.sessions(DISTANT);
		assertNewInstancesWaitForOneTtl();
	}

	@Test
	void keysOfAVanishedSessionExpireLikeASession() {
		this.server.entries = List.of(new Entry("/k", "v", 1, "vanished"));
		list();
		List<SessionState> sessions = this.backend.sessions(DISTANT);
		assertThat(sessions).extracting(SessionState::id).containsExactly("own", "vanished");
		assertThat(sessions.get(1).ttl()).isEqualTo(TTL);
		this.backend.expireSession(sessions.get(1), DISTANT);
		assertThat(list().entries()).isEmpty();
	}

	@Test
	void sessionThatWasRenewedSinceItWasReadDoesNotExpire() {
		SessionState seen = this.backend.sessions(DISTANT).get(0);
		renew();
		newInstance().expireSession(seen, DISTANT);
		assertThat(renew()).isTrue();
	}

	/** In a copy of a store, nobody renews the sessions of the original's instances. */
	@Test
	void earlierSessionIsConfirmedOnlyByARenewal() {
		GuardedBackend newcomer = newInstance();
		newcomer.openSession("new", TTL, DISTANT);
		newcomer.sessions(DISTANT);
		assertThat(newcomer.isConfirmed("own")).isFalse();
		renew();
		newcomer.sessions(DISTANT);
		assertThat(newcomer.isConfirmed("own")).isTrue();
	}

	/** Other sessions may have vanished too, while their holders still own shards. */
	private void assertNewInstancesWaitForOneTtl() {
		await().until(() -> !this.server.sessions.isEmpty());
		assertThat(this.server.sessions.values()).extracting(SessionState::ttl).containsExactly(TTL);
		assertThatExceptionOfType(CoordinationException.class)
			.isThrownBy(() -> newInstance().openSession("new", TTL, DISTANT))
			.withMessageContaining("has lost its data");
	}

	private static void assertRefused(Runnable request) {
		assertThatExceptionOfType(CoordinationException.class).isThrownBy(request::run)
			.withMessageContaining("went back in time");
	}

	private GuardedBackend newInstance() {
		return new GuardedBackend("the store", this.server, this.poller);
	}

	private void loseRenewals() {
		this.server.openSession("own", TTL, DISTANT);
	}

	private boolean renew() {
		return this.backend.renewSession("own", DISTANT);
	}

	private Snapshot list() {
		return this.backend.list("/k", DISTANT);
	}

}
