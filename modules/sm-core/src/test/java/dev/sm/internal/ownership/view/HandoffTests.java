package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How a shard gets from its owner to the next one.
 */
class HandoffTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 2,
			OwnershipMode.EXCLUSIVE, TIMEOUT, DropTimeoutPolicy.FENCE, null, 0.1, Duration.ZERO, true));

	private final ScriptedCluster.Member p1 = this.cluster.start("p1");

	@Test
	void dropOrderNamesTheNextOwnerAndItsEpoch() {
		List.of("0", "1").forEach((shard) -> this.p1.holdBack("DROP " + shard));
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		Item order = AssignmentDocument.decode(this.cluster.read("assignments/p1"))
			.entries()
			.values()
			.stream()
			.filter((item) -> item.mark() == Mark.DROP)
			.findFirst()
			.orElseThrow();
		assertThat(order.nextOwner()).isEqualTo(new NextOwner("p2", p2.session().id(), (1000 << 10) + 3));
	}

	@Test
	void ownerHandsOffTheShardInTheTransactionThatReportsItAsDropped() {
		List.of("0", "1").forEach((shard) -> this.p1.holdBack("DROP " + shard));
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		String shard = dropping();
		this.p1.cutOff(true);
		this.p1.letReturn("DROP " + shard);
		this.cluster.pass(Duration.ofMillis(100));
		assertThat(p2.heldShards()).isEmpty();
		this.p1.cutOff(false);
		int before = p2.commits();
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(p2.heldShards()).containsExactly(shard);
		assertThat(p2.commits() - before).isLessThan(3);
	}

	@Test
	void shardReturnsToItsOwnerIfTheNextOwnerDiesDuringTheHandoff() {
		List.of("0", "1").forEach((shard) -> this.p1.holdBack("DROP " + shard));
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		String shard = dropping();
		this.cluster.endSession(p2.crash());
		this.p1.letReturn("DROP " + shard);
		assertThat(this.p1.heldShards()).containsExactly("0", "1");
	}

	@Test
	void nextOwnerIsEncodedInTheAssignmentDocument() {
		AssignmentDocument document = new AssignmentDocument("s1",
				Map.of("a", new Item(Mark.DROP, 7, new NextOwner("p2", "s2", 9)), "b", new Item(Mark.OWN, 8)));
		assertThat(document.encode()).isEqualTo("v1\ts1\nD\ta\t7\tp2\ts2\t9\nO\tb\t8");
		assertThat(AssignmentDocument.decode(document.encode())).isEqualTo(document);
	}

	@ParameterizedTest
	@CsvSource(nullValues = "default", value = { "3, 3", "default, 8" })
	void onlySurplusShardsMoveAndConcurrentMovesAreLimited(Integer configured, int limit) {
		ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 20, OwnershipMode.EXCLUSIVE,
				TIMEOUT, DropTimeoutPolicy.FENCE, configured, 0.1, Duration.ZERO, true));
		ScriptedCluster.Member owner = cluster.start("p1");
		owner.heldShards().forEach((shard) -> owner.holdBack("DROP " + shard));
		ScriptedCluster.Member next = cluster.start("p2");
		cluster.pass(TIMEOUT.dividedBy(2));
		assertThat(cluster.assignment("p2")).hasSize(limit);
		cluster.pass(Duration.ofMinutes(1));
		assertThat(next.heldShards()).hasSize(10);
		assertThat(cluster.trace()).filteredOn((line) -> line.contains("DROP")).hasSize(10);
	}

	private String dropping() {
		return this.cluster.trace()
			.stream()
			.filter((line) -> line.contains("DROP"))
			.map((line) -> line.substring(8, 9))
			.findFirst()
			.orElseThrow();
	}

}
