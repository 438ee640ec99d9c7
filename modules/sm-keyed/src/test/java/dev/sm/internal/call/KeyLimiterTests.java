package dev.sm.internal.call;

import java.time.Duration;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A call that runs inside another one stands for a call that overlaps it. */
class KeyLimiterTests {

	private static final CurrentShard.Key HOT = new CurrentShard.Key("shop", "hot");

	private static final Reply DONE = Reply.of(Outcome.RETURNED, "");

	private final KeyLimiter limiter = new KeyLimiter(Duration.ofMillis(1));

	@Test
	void thirdCallForAKeyIsRefusedAndOtherKeysGoOn() {
		Reply second = this.limiter.run(HOT, () -> this.limiter.run(HOT, () -> {
			assertThat(this.limiter.run(HOT, () -> DONE).outcome()).isEqualTo(Outcome.REFUSED);
			assertThat(this.limiter.run(HOT, () -> DONE).reason()).contains("kept its key busy", "at most 2");
			return this.limiter.run(new CurrentShard.Key("shop", "cold"), () -> DONE);
		}));
		assertThat(second).isSameAs(DONE);
	}

	@Test
	void callThatThrowsGivesItsPermitBack() {
		Reply next = this.limiter.run(HOT, () -> {
			assertThatIllegalStateException().isThrownBy(() -> this.limiter.run(HOT, () -> {
				throw new IllegalStateException();
			}));
			return this.limiter.run(HOT, () -> DONE);
		});
		assertThat(next).isSameAs(DONE);
	}

}
