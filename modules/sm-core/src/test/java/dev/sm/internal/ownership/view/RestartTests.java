package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The life of one row's shard: edited, restarted by its handler, and deleted. */
class RestartTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 0));

	private final Member owner = this.cluster.start("p1");

	private Shard first;

	@BeforeEach
	void connect() {
		edit("old");
		this.cluster.pass(Duration.ofSeconds(5));
		this.cluster.trace();
		this.first = latest();
	}

	@Test
	void changedTaskBeginsAnOwnershipWithAHigherEpoch() {
		edit("new");
		assertRestartedOnce();
		assertThat(latest().task()).isEqualTo("new");
		assertThat(this.first.task()).isEqualTo("old");
	}

	@Test
	void changedWeightRestartsNothing() {
		this.cluster.write("specs/a", UserRequests.encodeSpec(ShardSpec.builder("a").task("old").weight(2).build()));
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.cluster.trace()).isEmpty();
	}

	@Test
	void changedTaskCancelsTheBackoffOfAFailingShard() {
		this.owner.fail("ADD a");
		edit("typo");
		this.cluster.pass(Duration.ofSeconds(30));
		long failed = latest().epoch();
		this.owner.succeed("ADD a");
		edit("right");
		assertThat(latest().task()).isEqualTo("right");
		assertThat(latest().epoch()).isGreaterThan(failed);
	}

	@Test
	void callingRestartTwiceRestartsTheShardOnlyOnce() {
		this.first.restart();
		this.cluster.run();
		this.first.restart();
		assertRestartedOnce();
	}

	@Test
	void restartDuringTheAddCallbackTakesEffectAfterTheCallbackReturns() {
		this.owner.holdBack("ADD a");
		edit("new");
		this.cluster.trace();
		latest().restart();
		this.cluster.run();
		this.owner.letReturn("ADD a");
		assertRestartedOnce();
	}

	@Test
	void restartDuringTheDropCallbackIsIgnored() {
		this.owner.holdBack("DROP a");
		edit("new");
		this.first.restart();
		this.owner.letReturn("DROP a");
		assertRestartedOnce();
	}

	@Test
	void restartDoesNotMarkAMovingShardAsObsolete() {
		this.owner.beginWork("a");
		this.cluster.start("p2");
		this.cluster.write("moves/a", UserRequests.encodeMove("p2"));
		this.cluster.pass(Duration.ofSeconds(1));
		this.first.restart();
		this.cluster.run();
		assertThat(ManagedShard.of(this.first).isObsolete()).isFalse();
	}

	@Test
	void repeatedRestartsBackOffUntilTheShardHasWorkedForAWhile() {
		for (int i = 0; i < 600; i++) {
			latest().restart();
			this.cluster.pass(Duration.ofMillis(100));
		}
		assertThat(this.cluster.trace()).filteredOn("p1 ADD a held"::equals).hasSizeBetween(8, 18);
		assertThat(this.owner.machine().snapshot().description().shards().get(0).state()).isEqualTo(ShardState.FAILING);
		this.cluster.pass(Duration.ofSeconds(20));
		this.cluster.trace();
		latest().restart();
		assertRestartedOnce();
	}

	@Test
	void restartWaitsForRunningWork() {
		this.owner.beginWork("a");
		this.first.restart();
		this.cluster.pass(Duration.ofSeconds(30));
		assertThat(this.first.held()).isTrue();
		this.owner.endWork("a");
		assertRestartedOnce();
	}

	@Test
	void busyShardRejectsNewCallsAfterItsTaskChanges() {
		this.owner.beginWork("a");
		edit("new");
		assertThat(this.first.held()).isTrue();
		assertThat(ManagedShard.of(this.first).calls().tryAcquire(false)).isNull();
	}

	@Test
	void deletedShardKeepsItsTaskAndRejectsNewWorkWhileItIsBusy() {
		ManagedShard shard = ManagedShard.of(this.first);
		shard.backgroundWork().acquire("job 'export'");
		this.owner.beginWork("a");
		this.cluster.delete("specs/a");
		assertThat(shard.backgroundWork().drain()).isNotDone();
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(shard.held()).isTrue();
		assertThat(shard.task()).isEqualTo("old");
		assertThat(shard.backgroundWork().admits("job 'bill'")).isFalse();
		assertThat(shard.calls().tryAcquire(false)).isNull();
	}

	@Test
	void shardThatIsDeletedAndRecreatedBeforeTheControllerActsIsRestarted() {
		this.owner.watchLate();
		this.cluster.delete("specs/a");
		edit("old");
		this.owner.arrive();
		assertRestartedOnce();
	}

	@Test
	void assignmentOfAStoppedInstanceIsRemovedFromTheStore() {
		this.cluster.start("p2");
		this.owner.stop(Duration.ofSeconds(30));
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(this.cluster.keys("assignments")).containsExactly("assignments/p2");
	}

	private void assertRestartedOnce() {
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.cluster.trace()).containsExactly("p1 DROP a held", "p1 ADD a held");
		assertThat(this.first.held()).isFalse();
		assertThat(latest().epoch()).isGreaterThan(this.first.epoch());
	}

	private void edit(String task) {
		this.cluster.write("specs/a", UserRequests.encodeSpec(ShardSpec.builder("a").task(task).build()));
	}

	private Shard latest() {
		return this.owner.given().get(this.owner.given().size() - 1);
	}

}
