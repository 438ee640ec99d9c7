package dev.sm.internal.ownership.controller;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances that are configured with different numbers of fixed shards.
 */
class ShardCountAgreementTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 4));

	private ScriptedCluster.Member old;

	private ScriptedCluster.Member fresh;

	@BeforeEach
	void start() {
		this.old = this.cluster.start("old");
		this.fresh = this.cluster.start("new", 8);
	}

	@Test
	void numberStaysWhileAnInstanceAsksForIt() {
		this.cluster.pass(Duration.ofSeconds(10));
		assertThat(this.old.heldShards()).hasSize(2).doesNotContainAnyElementsOf(this.fresh.heldShards());
		assertThat(this.fresh.heldShards()).hasSize(2).isSubsetOf(ids(4));
		FixedShards known = Objects.requireNonNull(this.old.machine().snapshot().description().fixedShards());
		assertThat(known.count()).isEqualTo(4);
		assertThat(known.waitsFor()).contains("'new' configured with 8");
	}

	@Test
	void numberChangesWhenTheLastInstanceThatAskedForItHasLeft() {
		this.cluster.start("new-2", 8);
		this.old.stop(Duration.ofSeconds(5));
		this.cluster.endSession(this.old.crash());
		this.cluster.pass(Duration.ofSeconds(1));
		List<String> trace = this.cluster.trace();
		assertThat(this.fresh.heldShards()).hasSize(4);
		assertThat(this.fresh.machine().snapshot().description().fixedShards()).isEqualTo(new FixedShards(8, ""));
		int added = IntStream.range(0, trace.size())
			.filter((i) -> trace.get(i).contains(" ADD 7 "))
			.findFirst()
			.orElseThrow();
		assertThat(trace.subList(added, trace.size())).noneMatch((line) -> line.contains(" DROP "));
	}

	@Test
	void shardThatWasAddedIsNotTouched() {
		this.cluster.write("specs/s9", UserRequests.encodeSpec(ShardSpec.builder("s9").pin("new").build()));
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(this.fresh.heldShards()).contains("s9");
		this.cluster.trace();
		this.old.stop(Duration.ofSeconds(5));
		this.cluster.endSession(this.old.crash());
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.fresh.heldShards()).hasSize(9).contains("s9");
		assertThat(this.cluster.trace()).noneMatch((line) -> line.contains("s9"));
	}

	/** Under the new number, another shard has some of its keys. */
	@Test
	void numberDoesNotChangeWhileAShardOfTheOldOneIsHeld() {
		String slow = this.fresh.heldShards().get(0);
		this.fresh.holdBack("DROP " + slow);
		this.cluster.endSession(this.old.crash());
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.fresh.heldShards()).containsExactly(slow);
		this.fresh.letReturn("DROP " + slow);
		assertThat(this.fresh.heldShards()).hasSize(8);
	}

	private static List<String> ids(int count) {
		return IntStream.range(0, count).mapToObj(Integer::toString).toList();
	}

}
