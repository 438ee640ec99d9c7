package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.Map;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A session ends while its confirmation is being written.
 */
class FollowerStateMachineTests {

	private static final Layout LAYOUT = new Layout(Map.of("n1", 100));

	private static final Phase.View VIEW = Phase.stable(1, LAYOUT).view();

	private final FollowerStateMachine follower = new FollowerStateMachine(VIEW, 1);

	@BeforeEach
	void changeTheSession() {
		this.follower.on(new FollowerEvent.Began("first"), 0);
		this.follower.on(new FollowerEvent.Ended(), 0);
		this.follower.on(new FollowerEvent.Began("second"), 0);
	}

	@Test
	void theNextSessionConfirmsAgain() {
		assertThat(this.follower.on(new FollowerEvent.Written(true), 0))
			.containsExactly(new FollowerAction.Confirm("second", VIEW, 1));
	}

	@Test
	void aFailedDrainIsNotTakenForTheAnswerToTheWrite() {
		Phase next = Phase.stable(2, LAYOUT);
		long later = Duration.ofSeconds(1).toNanos();
		this.follower.on(new FollowerEvent.Seen(next, 2), 0);
		this.follower.on(new FollowerEvent.DrainFailed(), 0);
		assertThat(this.follower.on(new FollowerEvent.Tick(), later))
			.containsExactly(new FollowerAction.Drain(next.view()));
		assertThat(this.follower.on(new FollowerEvent.Written(true), later))
			.containsExactly(new FollowerAction.Confirm("second", VIEW, 2));
	}

}
