package dev.sm.internal.peer;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ReachabilityStateMachineTests {

	private static final long SECOND = 1_000_000_000L;

	private final ReachabilityStateMachine machine = new ReachabilityStateMachine();

	private long now;

	private boolean evacuated;

	@Test
	void intermittentProbeFailuresDoNotMakeAPeerUnreachable() {
		for (int i = 0; i < 40; i++) {
			probe(i % 5 == 0);
			assertThat(this.machine.unreachable()).isEmpty();
		}
	}

	@Test
	void peerIsUnreachableIfASingleProbeTimesOutAfterFiveSeconds() {
		assertThat(this.machine.tick("a", Set.of("b"), 0)).containsExactly("b");
		assertThat(this.machine.tick("a", Set.of("b"), SECOND)).isEmpty();
		this.machine.probed("b", false, false, 5 * SECOND);
		assertThat(this.machine.unreachable()).containsExactly("b");
	}

	@Test
	void recoveryPeriodDoublesEachTimeTheLinkFlaps() {
		for (int seconds : List.of(8, 16, 32, 64, 120, 120)) {
			assertThat(secondsUntilItFollows(false)).isEqualTo(5);
			assertThat(secondsUntilItFollows(true)).isEqualTo(seconds);
		}
		this.now += 300 * SECOND;
		secondsUntilItFollows(false);
		assertThat(secondsUntilItFollows(true)).isEqualTo(8);
	}

	@Test
	void instanceThatGaveUpItsShardsUsesHalfTheRecoveryPeriod() {
		secondsUntilItFollows(false);
		this.evacuated = true;
		assertThat(secondsUntilItFollows(true)).isEqualTo(4);
	}

	@Test
	void isUnreachableForIsFalseAfterOneSuccessfulProbe() {
		secondsUntilItFollows(false);
		assertThat(this.machine.isUnreachableFor("b", Duration.ZERO, this.now)).isTrue();
		assertThat(this.machine.isUnreachableFor("b", Duration.ofSeconds(1), this.now)).isFalse();
		probe(false);
		assertThat(this.machine.isUnreachableFor("b", Duration.ofSeconds(1), this.now)).isTrue();
		probe(true);
		assertThat(this.machine.isUnreachableFor("b", Duration.ZERO, this.now)).isFalse();
	}

	@Test
	void unreachablePeersAreClearedWhenThisInstanceLosesItsSession() {
		secondsUntilItFollows(false);
		assertThat(this.machine.tick(null, Set.of("b"), this.now)).isEmpty();
		assertThat(this.machine.unreachable()).isEmpty();
	}

	@Test
	void aPeerIsReportedOnceItsProbesHaveFailedForFiveSeconds() {
		assertThat(secondsUntilItFollows(false)).isEqualTo(5);
		assertThat(this.machine.unreachable()).containsExactly("b");
	}

	@Test
	void unreachablePeersAreClearedWhenANewSessionBegins() {
		secondsUntilItFollows(false);
		this.machine.tick("next", Set.of("b"), this.now);
		assertThat(this.machine.unreachable()).isEmpty();
	}

	@Test
	void aPeerThatHasLeftIsNoLongerReported() {
		secondsUntilItFollows(false);
		this.machine.tick("a", Set.of(), this.now);
		assertThat(this.machine.unreachable()).isEmpty();
	}

	@Test
	void isUnreachableForIsFalseForAPeerThatResponds() {
		probe(true);
		assertThat(this.machine.isUnreachableFor("b", Duration.ZERO, this.now)).isFalse();
	}

	private long secondsUntilItFollows(boolean answered) {
		long begun = this.now + SECOND;
		for (int i = 0; i < 1000 && this.machine.unreachable().isEmpty() != answered; i++) {
			probe(answered);
		}
		return (this.now - begun) / SECOND;
	}

	private void probe(boolean answered) {
		this.now += SECOND;
		this.machine.tick("a", Set.of("b"), this.now)
			.forEach((peer) -> this.machine.probed(peer, answered, this.evacuated, this.now));
	}

}
