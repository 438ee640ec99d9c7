package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.Set;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.Release;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Keys that a foreign client has overwritten or deleted.
 */
class ForeignWriteTests {

	private static final long HIGH = 5_000_000_000L;

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 2));

	private ScriptedCluster.Member p1;

	@BeforeEach
	void start() {
		this.p1 = this.cluster.start("p1");
	}

	@Test
	void lostCounterGoesOnAboveAllThatWasSeen() {
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(HIGH));
		this.cluster.delete("epoch");
		assertThat(add("s9")).isGreaterThan(HIGH);
	}

	@Test
	void olderCounterGoesOnAboveAllThatWasSeen() {
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(HIGH));
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(7));
		assertThat(add("s9")).isGreaterThan(HIGH);
	}

	@Test
	void counterThatCannotBeCountedOnIsNotRead() {
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(Long.MAX_VALUE));
		assertThat(add("s9")).isBetween(1L, HIGH);
	}

	@Test
	void controllerIsElectedOverAKeyWithoutSession() {
		this.cluster.write("controller", "garbage");
		assertThat(this.p1.machine().snapshot().description().controller()).isEqualTo("p1");
	}

	@Test
	void participantWhoseRegistrationCannotBeReadIsNotTakenForDead() {
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		String kept = p2.heldShards().get(0);
		p2.cutOff(true);
		this.cluster.write("participants/p2", "garbage");
		assertThat(this.p1.heldShards()).hasSize(1).doesNotContain(kept);
	}

	@Test
	void shardsOfAnOverwrittenRegistrationWaitUntilItIsDeleted() {
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		String session = p2.crash();
		this.cluster.write("participants/p2", "garbage");
		this.cluster.endSession(session);
		this.cluster.pass(Duration.ofSeconds(30));
		assertThat(this.p1.heldShards()).hasSize(1);
		assertThat(this.p1.warnings()).anyMatch((warning) -> warning.contains("participants/p2"));
		this.cluster.delete("participants/p2");
		assertThat(this.p1.heldShards()).containsExactly("0", "1");
	}

	@Test
	void storeThatHasLostEverythingGivesNothingBeforeEarlierSessionsAreOver() {
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		p2.cutOff(true);
		this.cluster.wipe();
		this.p1.openSession();
		this.cluster.run();
		assertThat(this.p1.heldShards()).isEmpty();
		assertThat(p2.heldShards()).hasSize(1);
		this.cluster.pass(Duration.ofMillis(1700));
		assertThat(this.p1.heldShards()).isEmpty();
		this.cluster.pass(Duration.ofMillis(500));
		assertThat(p2.heldShards()).isEmpty();
		assertThat(this.p1.heldShards()).containsExactly("0", "1");
	}

	@Test
	void instanceThatHasReadNothingKnowsTheLossFromThatOfItsSession() {
		ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 2));
		ScriptedCluster.Member p3 = cluster.startAfterLoss("p3");
		cluster.pass(Duration.ofMillis(1900));
		assertThat(p3.heldShards()).isEmpty();
		cluster.pass(Duration.ofMillis(200));
		assertThat(p3.heldShards()).containsExactly("0", "1");
	}

	@Test
	void participantTellsTheControllerWhatTheStoreHasLost() {
		this.cluster.wipe();
		this.cluster.write("participants/p0", new Registration("s77", null, "", 1, null, Set.of(), true, HIGH, 64, true,
				Offer.NONE, Set.of(), false, Release.OWN)
			.encode());
		this.p1.openSession();
		this.cluster.pass(Duration.ofSeconds(3));
		assertThat(this.p1.machine().snapshot().assignment().owners().get("0").epoch()).isGreaterThan(HIGH);
	}

	@Test
	void instanceThatHasSeenNoEpochKnowsTheLossFromTheEmptyStore() {
		ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 2));
		cluster.electAnotherController();
		ScriptedCluster.Member idle = cluster.start("p3");
		cluster.wipe();
		idle.openSession();
		cluster.pass(idle.session().ttl());
		assertThat(idle.heldShards()).isEmpty();
		cluster.pass(Duration.ofSeconds(1));
		assertThat(idle.heldShards()).containsExactly("0", "1");
	}

	private long add(String shard) {
		this.cluster.write("specs/" + shard, UserRequests.encodeSpec(ShardSpec.of(shard)));
		this.cluster.pass(Duration.ofSeconds(3));
		return this.p1.machine().snapshot().assignment().owners().get(shard).epoch();
	}

}
