package dev.sm.internal.cache.replication;

import dev.sm.fixture.Races;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node that does not answer any more may have missed writes, whatever is told of its
 * copies at the same time.
 */
@Tag("nightly")
class ReplicaRaceTests {

	@Test
	void aNodeThatGoesAwayWhenItIsFilledIsNotTakenForWhole() {
		Races.holds("replica, filled", () -> {
			Replica replica = warming(1);
			Races.runConcurrently(() -> replica.updateAndCheckWarming(2), replica::onNodeDown);
			Races.require(replica.stage() == Replica.Stage.CATCHING_UP, "it may have missed writes");
		});
	}

	@Test
	void oneThatOnlyOneOfBothLocksIsCaught() {
		Races.breaks("replica, half locked", () -> {
			HalfLocked replica = new HalfLocked();
			Races.runConcurrently(replica::filled, replica::away);
			Races.require(replica.stage == Replica.Stage.CATCHING_UP, "it may have missed writes");
		});
	}

	private static Replica warming(long until) {
		Replica replica = new Replica(null, new PendingWrites(1, Hints.NONE), true);
		replica.onNodeDown();
		replica.onCaughtUp(until);
		return replica;
	}

	private static final class HalfLocked {

		private volatile Replica.Stage stage = Replica.Stage.WARMING;

		private void away() {
			this.stage = Replica.Stage.CATCHING_UP;
		}

		private synchronized void filled() {
			if (this.stage == Replica.Stage.WARMING) {
				this.stage = Replica.Stage.SERVING;
			}
		}

	}

}
