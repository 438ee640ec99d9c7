package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;

import dev.sm.internal.coordination.polling.PollingBackend.SessionState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SessionExpiryTests {

	private static final long TTL = Duration.ofSeconds(2).toNanos();

	/** Readings of the clock may overflow. */
	private final long start = Long.MAX_VALUE - TTL / 2;

	private final SessionExpiry expiry = new SessionExpiry(this.start);

	private static SessionState session(long renewals, String server) {
		return new SessionState("s1", Duration.ofNanos(TTL), renewals, server);
	}

	private List<SessionState> seen(SessionState session, long after) {
		this.expiry.see(List.of(session), this.start + after);
		return this.expiry.takeOverdue(this.start + after);
	}

	@Test
	void sessionIsOverOnceItHasNotChangedForItsTimeToLive() {
		assertThat(seen(session(1, "a"), 0)).isEmpty();
		assertThat(seen(session(1, "a"), TTL - 1)).isEmpty();
		assertThat(seen(session(1, "a"), TTL)).containsExactly(session(1, "a"));
	}

	@Test
	void renewalStartsTheTimeToLiveAnew() {
		assertThat(seen(session(1, "a"), 0)).isEmpty();
		assertThat(seen(session(2, "a"), TTL - 1)).isEmpty();
		assertThat(seen(session(2, "a"), 2 * TTL - 2)).isEmpty();
		assertThat(seen(session(2, "a"), 2 * TTL - 1)).hasSize(1);
	}

	@Test
	void anotherServerStartsTheTimeToLiveAnewSinceItMayLackARenewal() {
		assertThat(seen(session(1, "a"), 0)).isEmpty();
		assertThat(seen(session(1, "b"), TTL)).isEmpty();
		assertThat(seen(session(1, "b"), 2 * TTL)).hasSize(1);
	}

	@Test
	void removalThatFailedIsTriedAgainALittleLater() {
		assertThat(seen(session(1, "a"), 0)).isEmpty();
		assertThat(seen(session(1, "a"), TTL)).hasSize(1);
		assertThat(seen(session(1, "a"), TTL + 1)).isEmpty();
		assertThat(seen(session(1, "a"), 2 * TTL)).hasSize(1);
	}

	@Test
	void sessionsAreReadWhenTheNextOneMayBeOver() {
		assertThat(seen(session(1, "a"), 0)).isEmpty();
		long last = TTL - Duration.ofMillis(1).toNanos();
		assertThat(seen(session(1, "a"), last)).isEmpty();
		assertThat(this.expiry.nextRead() - this.start).isEqualTo(TTL);
	}

}
