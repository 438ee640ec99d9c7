package dev.sm.internal.coordination.polling;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;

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
		assertThat(this.expiry.nextReadAtNanos() - this.start).isEqualTo(TTL);
	}

	@Test
	void idleInstanceReadsOnceASecondAndSeesEachRenewalAsSoonAsABusyOne() {
		Duration ttl = Duration.ofSeconds(10);
		for (int seed = 0; seed < 200; seed++) {
			Random random = new Random(seed);
			TreeSet<Long> renewals = new TreeSet<>();
			for (long at = millis(random.nextInt(2500)); renewals
				.size() < 100; at += millis(2500 + random.nextInt(5))) {
				renewals.add(at);
			}
			// the answer to the arrival of this instance
			renewals.add(millis(random.nextInt(500)));
			SessionExpiry idle = new SessionExpiry(this.start);
			int reads = 0;
			long before = 0;
			for (long now = 0; reads == 0 || idle.takeOverdue(this.start + before).isEmpty(); reads++) {
				Long first = renewals.higher(before);
				if (first != null) {
					assertThat(now - first).as("seed %d", seed).isLessThanOrEqualTo(millis(210));
				}
				idle.see(
						List.of(new SessionState("own", ttl, now / millis(2500), "a"),
								new SessionState("other", ttl, renewals.headSet(now, true).size(), "a")),
						this.start + now);
				before = now;
				now = idle.nextIdleReadAtNanos("own"::equals) - this.start + millis(random.nextInt(10));
			}
			assertThat(before - renewals.last() - ttl.toNanos()).as("seed %d", seed).isBetween(0L, millis(220));
			// 250 s of renewals, and 15 s at full pace: the arrival and the expiry
			assertThat(reads).as("seed %d", seed).isLessThan(250 + 15 * 5);
		}
	}

	private static long millis(long millis) {
		return Duration.ofMillis(millis).toNanos();
	}

}
