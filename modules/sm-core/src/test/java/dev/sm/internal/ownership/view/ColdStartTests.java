package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Instances that find named shards in the store, which may be out of date. */
class ColdStartTests {

	private final ScriptedCluster cluster = new ScriptedCluster(
			TestSettings.withNamedShards(TestSettings.service("orders", 0)));

	@ParameterizedTest(name = "staging has the id {0}")
	@ValueSource(strings = { "p1", "staging" })
	void instanceOnACopiedStoreAddsNoShardBeforeItsFirstRefresh(String id) {
		Member one = this.cluster.start("p1");
		Member two = this.cluster.start("p2");
		store("production", "a", "b");
		endRefresh(one);
		String controller = one.crash();
		String other = two.crash();

		Member staging = this.cluster.start(id);
		endSession(controller);
		endSession(other);
		assertThat(staging.given()).isEmpty();
		store("test", "a");
		this.cluster.delete("specs/b");
		endRefresh(staging);
		assertThat(staging.given()).extracting(Shard::task).containsExactly("test");
	}

	@Test
	void controllerWithALaggingWatchDoesNotAssignAStaleSpec() {
		store("production", "a");
		Member one = this.cluster.start("p1");
		one.watchLate();
		store("test", "a");
		endRefresh(one);
		assertThat(one.given()).extracting(Shard::task).containsExactly("test");
	}

	@Test
	void participantDoesNotUseAStaleSpecIfTheAssignmentArrivesFirst() {
		store("production", "a", "b");
		Member one = this.cluster.start("p1");
		Member two = this.cluster.start("p2");
		two.watchLate("specs");
		store("test", "a", "b");
		endRefresh(one);
		assertThat(two.given()).extracting(Shard::task).containsExactly("test");
	}

	@Test
	void newControllerAssignsNothingIfThePreviousControllerNeverRefreshed() {
		store("production", "a");
		Member one = this.cluster.start("p1");
		Member two = this.cluster.start("p2");
		endSession(one.crash());
		assertThat(two.given()).isEmpty();
	}

	@Test
	void standbyWithoutShardsTakesOverWithoutARefresh() {
		store("production", "leader");
		Member one = this.cluster.start("p1");
		endRefresh(one);
		Member standby = this.cluster.start("p2");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(standby.given()).isEmpty();
		endSession(one.crash());
		assertThat(standby.heldShards()).containsExactly("leader");
	}

	private void store(String task, String... ids) {
		for (String id : ids) {
			this.cluster.write("specs/" + id, UserRequests.encodeSpec(ShardSpec.builder(id).task(task).build()));
		}
	}

	private void endRefresh(Member member) {
		member.deliver(new ServiceEvent.RefreshEnded());
		this.cluster.pass(Duration.ofSeconds(1));
	}

	private void endSession(String session) {
		this.cluster.endSession(session);
		this.cluster.pass(Duration.ofSeconds(1));
	}

}
