package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.List;

import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardState;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A shard whose handler fails everywhere.
 */
class PoisonTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 0));

	private final List<ScriptedCluster.Member> members = List.of("p1", "p2", "p3", "p4", "p5")
		.stream()
		.map(this.cluster::start)
		.toList();

	@Test
	void shardThatFailsEverywhereIsTriedOnThreeParticipantsAndReported() {
		poison();
		assertThat(tries()).isEqualTo(12);
		this.cluster.pass(Duration.ofSeconds(30));
		assertThat(tries()).as("tries while it is quarantined").isZero();
		assertThat(describe().state()).isEqualTo(ShardState.QUARANTINED);
		assertThat(describe().reason()).contains("its handler failed on 3 participants", "IllegalStateException")
			.as("an exception may name passwords")
			.doesNotContain("planted");
	}

	@Test
	@Tag("full")
	void triesBecomeRarer() {
		poison();
		tries();
		this.cluster.pass(Duration.ofMinutes(20));
		assertThat(tries()).isBetween(8L, 80L);
	}

	@Test
	void resumedShardIsTriedAgain() {
		poison();
		this.members.forEach((member) -> member.succeed("ADD a"));
		this.cluster.write("resumes/a", UserRequests.resume());
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(describe().state()).isEqualTo(ShardState.HELD);
		assertThat(this.cluster.read("resumes/a")).isEmpty();
	}

	private void poison() {
		this.members.forEach((member) -> member.fail("ADD a"));
		this.cluster.trace();
		this.cluster.write("specs/a", UserRequests.spec(ShardSpec.of("a")));
		this.cluster.pass(Duration.ofSeconds(20));
	}

	private long tries() {
		return this.cluster.trace().stream().filter((line) -> line.contains("ADD a")).count();
	}

	private ServiceDescription.ShardInfo describe() {
		return this.members.get(0)
			.machine()
			.snapshot()
			.description()
			.shards()
			.stream()
			.filter((shard) -> shard.id().equals("a"))
			.findFirst()
			.orElseThrow();
	}

}
