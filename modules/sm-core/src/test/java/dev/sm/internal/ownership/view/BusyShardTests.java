package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests of planned drops while shard 0 is busy, with one move at a time. */
class BusyShardTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 3,
			OwnershipMode.EXCLUSIVE, Duration.ofSeconds(2), DropTimeoutPolicy.FENCE, 1, 0.1, Duration.ZERO, true));

	private final ScriptedCluster.Member owner = this.cluster.start("p1", true);

	@BeforeEach
	void beginWork() {
		this.owner.beginWork("0");
	}

	@Test
	void drainWaitsIndefinitelyForABusyShardAndMovesTheIdleShards() {
		ScriptedCluster.Member next = drain();
		this.cluster.delete("controller");
		this.cluster.pass(Duration.ofSeconds(40));
		assertThat(this.owner.heldShards()).containsExactly("0");
		assertThat(next.heldShards()).containsExactly("1", "2");
		assertThat(this.owner.warnings()).isEmpty();
		assertThat(this.owner.machine().snapshot().description().shards().get(0).reason())
			.startsWith("waits for the end of its work on 'p1'");
		this.owner.endWork("0");
		this.cluster.pass(Duration.ofMillis(200));
		assertThat(next.heldShards()).containsExactly("0", "1", "2");
	}

	@Test
	void anotherParticipantPreparesIfTheNextOwnerDies() {
		this.cluster.endSession(drain().crash());
		ScriptedCluster.Member third = this.cluster.start("p3");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.cluster.trace()).contains("p3 PREPARE 0").doesNotContain("p3 ADD 0 held");
		this.owner.endWork("0");
		this.cluster.pass(Duration.ofMillis(200));
		assertThat(third.heldShards()).containsExactly("0", "1", "2");
	}

	@Test
	void shardThatIsRemovedAndAddedAgainGetsNoSecondOwner() {
		this.cluster.write("specs/x", UserRequests.encodeSpec(ShardSpec.of("x")));
		this.owner.beginWork("x");
		this.cluster.delete("specs/x");
		ScriptedCluster.Member next = drain();
		this.cluster.write("specs/x", UserRequests.encodeSpec(ShardSpec.of("x")));
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(this.owner.heldShards()).containsExactly("0", "x");
		assertThat(next.heldShards()).containsExactly("1", "2");
		this.owner.endWork("x");
		this.cluster.pass(Duration.ofMillis(200));
		assertThat(next.heldShards()).containsExactly("1", "2", "x");
	}

	@Test
	void busyShardIsDroppedWithoutWaitingWhenTheSessionIsLost() {
		drain();
		this.cluster.trace();
		this.owner.cutOff(true);
		this.cluster.pass(Duration.ofSeconds(3));
		assertThat(this.cluster.trace()).containsExactly("p1 DROP 0");
	}

	@Test
	void shutdownHandsOffABusyShardJustBeforeTheTimeout() {
		ScriptedCluster.Member next = drain();
		this.owner.stop(Duration.ofSeconds(10));
		this.cluster.pass(Duration.ofMillis(8900));
		assertThat(this.owner.heldShards()).containsExactly("0");
		this.cluster.pass(Duration.ofMillis(500));
		assertThat(next.heldShards()).containsExactly("0", "1", "2");
		assertThat(this.owner.warnings()).singleElement().asString().contains("timeout-per-shutdown-phase");
	}

	@Test
	void lastInstanceWaitsForItsBusyShardAtShutdownWhileANewInstanceGetsTheIdleShards() {
		this.owner.stop(Duration.ofSeconds(60));
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(this.owner.heldShards()).containsExactly("0");
		ScriptedCluster.Member next = this.cluster.start("p2");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(next.heldShards()).containsExactly("1", "2");
		this.owner.endWork("0");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.owner.actions()).contains(new ServiceAction.Stopped());
		assertThat(next.heldShards()).containsExactly("0", "1", "2");
	}

	private ScriptedCluster.Member drain() {
		ScriptedCluster.Member next = this.cluster.start("p2");
		this.cluster.write("drains/p1", "v1");
		this.cluster.pass(Duration.ofSeconds(1));
		return next;
	}

}
