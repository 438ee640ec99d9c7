package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests of shards that exist because participants offer them. */
class OfferedShardsTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 0));

	@Test
	void rollingDeployAddsAndRemovesShards() {
		ScriptedCluster.Member old = this.cluster.startOffering("p1", "a", "b", "c", "d", "old #1");
		ScriptedCluster.Member empty = this.cluster.startOffering("p0");
		ScriptedCluster.Member first = this.cluster.startOffering("p2", "a", "b", "c", "d", "new");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(old.heldShards()).hasSize(3).contains("old #1");
		assertThat(first.heldShards()).hasSize(3).contains("new");
		assertThat(empty.heldShards()).isEmpty();
		old.stop(Duration.ofSeconds(30));
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(old.actions()).contains(new ServiceAction.Stopped());
		ScriptedCluster.Member second = this.cluster.startOffering("p3", "a", "b", "c", "d", "new");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(first.heldShards()).hasSize(3);
		assertThat(second.heldShards()).hasSize(2);
		assertThat(first.machine().snapshot().description().shards()).extracting((shard) -> shard.id())
			.containsExactly("a", "b", "c", "d", "new");
	}

}
