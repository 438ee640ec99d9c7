package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.List;

import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.migration.FollowerAction.Adopt;
import dev.sm.internal.cache.migration.FollowerAction.Confirm;
import dev.sm.internal.cache.migration.FollowerAction.Drain;
import org.junit.jupiter.api.Test;

import static dev.sm.internal.cache.migration.TestPhases.BEFORE;
import static dev.sm.internal.cache.migration.TestPhases.active;
import static org.assertj.core.api.Assertions.assertThat;

/** When an instance adopts a view, and when it confirms one. */
class FollowerStateMachineTests {

	private static final Phase AWARE = active(MigrationPhase.AWARE);

	private static final Phase NEW = active(MigrationPhase.NEW);

	private final FollowerStateMachine follower = new FollowerStateMachine(BEFORE.view(), 1);

	private long now = Duration.ofHours(1).toNanos();

	@Test
	void viewIsConfirmedOnlyAfterEarlierOperationsHaveEnded() {
		join();
		assertThat(see(AWARE, 2)).containsExactly(new Adopt(AWARE.view()), new Drain(AWARE.view()));
		assertThat(on(new FollowerEvent.Tick())).isEmpty();
		assertThat(on(new FollowerEvent.Drained(AWARE.view()))).containsExactly(new Confirm("first", AWARE.view(), 2));
	}

	@Test
	void viewThatIsAdoptedDuringADrainRequiresAnotherDrain() {
		join();
		see(AWARE, 2);
		assertThat(see(NEW, 3)).containsExactly(new Adopt(NEW.view()));
		assertThat(on(new FollowerEvent.Drained(AWARE.view()))).containsExactly(new Drain(NEW.view()),
				new Confirm("first", AWARE.view(), 3));
	}

	@Test
	void earlierViewIsNeverAdopted() {
		see(NEW, 3);
		assertThat(see(AWARE, 2)).isEmpty();
		assertThat(see(BEFORE, 1)).isEmpty();
		assertThat(this.follower.adopted()).isEqualTo(NEW.view());
	}

	@Test
	void instanceWithoutASessionAdoptsAViewButDoesNotConfirmIt() {
		join();
		on(new FollowerEvent.Ended());
		assertThat(see(AWARE, 2)).contains(new Adopt(AWARE.view()));
		assertThat(on(new FollowerEvent.Drained(AWARE.view()))).isEmpty();
	}

	@Test
	void failedDrainIsRetriedAfterADelayWithoutConfirmingTheView() {
		join();
		see(AWARE, 2);
		assertThat(on(new FollowerEvent.DrainFailed())).isEmpty();
		assertThat(wakeUp()).containsExactly(new Drain(AWARE.view()));
	}

	@Test
	void failedConfirmationIsRetriedAfterADelay() {
		on(new FollowerEvent.Began("first"));
		assertThat(on(new FollowerEvent.Failed())).isEmpty();
		assertThat(wakeUp()).containsExactly(new Confirm("first", BEFORE.view(), 1));
		assertThat(this.follower.wakeUpAtNanos()).isEmpty();
	}

	@Test
	void rejectedConfirmationIsRetriedAsSoonAsTheNewPhaseIsKnown() {
		on(new FollowerEvent.Began("first"));
		assertThat(on(new FollowerEvent.Written(false))).isEmpty();
		assertThat(see(BEFORE, 1)).isEmpty();
		assertThat(see(active(MigrationPhase.PURGE), 2)).containsExactly(new Confirm("first", BEFORE.view(), 2));
	}

	@Test
	void viewIsConfirmedAgainIfTheSessionChangesDuringItsConfirmation() {
		changeSessionDuringAConfirmation();
		assertThat(on(new FollowerEvent.Written(true))).containsExactly(new Confirm("second", BEFORE.view(), 1));
	}

	@Test
	void failedDrainIsNotMistakenForTheResultOfAPendingConfirmation() {
		changeSessionDuringAConfirmation();
		see(AWARE, 2);
		on(new FollowerEvent.DrainFailed());
		assertThat(wakeUp()).containsExactly(new Drain(AWARE.view()));
		assertThat(on(new FollowerEvent.Written(true))).containsExactly(new Confirm("second", BEFORE.view(), 2));
	}

	private void join() {
		assertThat(on(new FollowerEvent.Began("first"))).containsExactly(new Confirm("first", BEFORE.view(), 1));
		assertThat(on(new FollowerEvent.Written(true))).isEmpty();
	}

	private void changeSessionDuringAConfirmation() {
		on(new FollowerEvent.Began("first"));
		on(new FollowerEvent.Ended());
		on(new FollowerEvent.Began("second"));
	}

	private List<FollowerAction> see(Phase phase, long revision) {
		return on(new FollowerEvent.Seen(phase, revision));
	}

	private List<FollowerAction> wakeUp() {
		this.now = this.follower.wakeUpAtNanos().orElseThrow();
		return on(new FollowerEvent.Tick());
	}

	private List<FollowerAction> on(FollowerEvent event) {
		return this.follower.on(event, this.now);
	}

}
