package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.List;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ScriptedCluster;
import dev.sm.internal.ownership.view.ServiceState;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What becomes of the shards of a participant that is lost and may come back.
 */
class RecoveryGracePeriodTests {

	private static final Duration GRACE = Duration.ofSeconds(30);

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 6,
			OwnershipMode.EXCLUSIVE, Duration.ofSeconds(1), DropTimeoutPolicy.FENCE, null, 0.1, GRACE, true));

	private final ScriptedCluster.Member p1 = this.cluster.start("p1");

	private final ScriptedCluster.Member p2 = this.cluster.start("p2");

	private final ScriptedCluster.Member p3 = this.cluster.start("p3");

	private List<String> shards;

	@BeforeEach
	void loseOne() {
		this.cluster.pass(Duration.ofSeconds(1));
		this.shards = this.p2.heldShards();
		assertThat(this.shards).hasSize(2);
		this.cluster.endSession(this.p2.crash());
		this.cluster.trace();
	}

	@Test
	void findsItsShardsWhereTheyWere() {
		this.cluster.pass(Duration.ofSeconds(20));
		ScriptedCluster.Member again = this.cluster.start("p2");
		assertThat(again.heldShards()).isEqualTo(this.shards);
		assertThat(this.cluster.trace()).hasSize(2).allMatch((line) -> line.startsWith("p2 ADD"));
	}

	@Test
	void nobodyElseGetsThemMeanwhile() {
		this.cluster.pass(Duration.ofSeconds(29));
		assertThat(this.cluster.trace()).isEmpty();
	}

	@Test
	void othersGetThemWhenTheGraceIsOver() {
		this.cluster.pass(Duration.ofSeconds(31));
		assertThat(this.p1.heldShards()).hasSize(3);
		assertThat(this.p3.heldShards()).hasSize(3).containsAnyElementsOf(this.shards);
	}

	@Test
	void epochsGrowAllTheSame() {
		long before = epoch();
		this.cluster.start("p2");
		assertThat(epoch()).isGreaterThan(before);
	}

	@Test
	void othersThatGoHandOffToThoseThatAreThere() {
		this.p3.stop(Duration.ofSeconds(5));
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.p1.heldShards()).hasSize(4).doesNotContainAnyElementsOf(this.shards);
	}

	@Test
	void newcomersDoNotGetThem() {
		ScriptedCluster.Member p4 = this.cluster.start("p4");
		this.cluster.pass(Duration.ofSeconds(20));
		assertThat(p4.heldShards()).doesNotContainAnyElementsOf(this.shards);
		ScriptedCluster.Member again = this.cluster.start("p2");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.shards).containsAll(again.heldShards());
		assertThat(again.heldShards()).isNotEmpty();
	}

	@Test
	void theNextControllerWaitsToo() {
		this.cluster.endSession(this.p1.crash());
		this.cluster.pass(Duration.ofSeconds(20));
		assertThat(this.p3.machine().snapshot().description().controller()).isEqualTo("p3");
		assertThat(this.p3.heldShards()).hasSize(2);
		assertThat(this.cluster.start("p2").heldShards()).isEqualTo(this.shards);
	}

	@Test
	void oneThatWasDrainedIsNotWaitedFor() {
		this.cluster.write("drains/p2", UserRequests.encodeDrain());
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.p1.heldShards()).hasSize(3);
	}

	@Test
	void absentParticipantIsNoLongerAwaitedOnceItsAssignmentIsDeleted() {
		ServiceState state = new ServiceState(new ServiceKeys("/sm/orders"), 100);
		RecoveryGracePeriod grace = new RecoveryGracePeriod(state, GRACE.toNanos());
		state.assignments()
			.put("p2", new Versioned<>(AssignmentDocument.decode(this.cluster.read("assignments/p2")), 1));
		assertThat(grace.updateAwaited(0)).containsExactly("p2");
		state.assignments().clear();
		assertThat(grace.updateAwaited(1)).isEmpty();
		NextDeadline wakeUp = new NextDeadline(1);
		grace.wake(wakeUp);
		assertThat(wakeUp.earliestNanos()).isEmpty();
	}

	private long epoch() {
		return AssignmentDocument.decode(this.cluster.read("assignments/p2")).entries().get(this.shards.get(0)).epoch();
	}

}
