package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.Map;

import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How a shard gets from its owner to the next one.
 */
class HandoffTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private final ScriptedCluster cluster = new ScriptedCluster(service(2, null));

	private final ScriptedCluster.Member p1 = this.cluster.start("p1");

	@Test
	void dropOrderNamesTheNextOwnerAndItsEpoch() {
		ScriptedCluster.Member p2 = beginHandoff();
		String shard = leavingShard();
		Item order = this.cluster.assignment("p1").get(shard);
		this.p1.letReturn("DROP " + shard);
		long nextEpoch = p2.machine().owned().get(shard).epoch();
		assertThat(order.nextOwner()).isEqualTo(new NextOwner("p2", p2.session().id(), nextEpoch));
		assertThat(nextEpoch).isGreaterThan(order.epoch());
	}

	@Test
	void nextOwnerGetsTheShardOnlyAfterTheOwnerHasReportedItAsDropped() {
		ScriptedCluster.Member p2 = beginHandoff();
		String shard = leavingShard();
		this.p1.cutOff(true);
		this.p1.letReturn("DROP " + shard);
		this.cluster.pass(Duration.ofMillis(100));
		assertThat(p2.heldShards()).isEmpty();
		this.p1.cutOff(false);
		int commitsBefore = p2.commits();
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(p2.heldShards()).containsExactly(shard);
		assertThat(p2.commits() - commitsBefore).as("the writes of the next owner").isLessThanOrEqualTo(2);
	}

	@Test
	void ownerHandsOffTheShardWithoutAWriteOfTheController() {
		ScriptedCluster.Member owner = this.cluster.start("p2");
		ScriptedCluster.Member next = this.cluster.start("p3");
		String shard = owner.heldShards().getFirst();
		owner.holdBack("DROP " + shard);
		owner.stop(Duration.ofMinutes(1));
		assertThat(next.heldShards()).isEmpty();
		// p1 has started first, and so is the controller
		this.p1.cutOff(true);
		owner.letReturn("DROP " + shard);
		assertThat(next.heldShards()).containsExactly(shard);
	}

	@Test
	void shardReturnsToItsOwnerIfTheNextOwnerDiesDuringTheHandoff() {
		ScriptedCluster.Member p2 = beginHandoff();
		String shard = leavingShard();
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
		ScriptedCluster cluster = new ScriptedCluster(service(20, configured));
		ScriptedCluster.Member owner = cluster.start("p1");
		owner.heldShards().forEach((shard) -> owner.holdBack("DROP " + shard));
		ScriptedCluster.Member next = cluster.start("p2");
		cluster.pass(TIMEOUT.dividedBy(2));
		assertThat(cluster.assignment("p2")).hasSize(limit);
		cluster.pass(Duration.ofMinutes(1));
		assertThat(next.heldShards()).hasSize(10);
		assertThat(cluster.trace()).filteredOn((line) -> line.contains("DROP")).hasSize(10);
	}

	private static ServiceSettings service(int shards, @Nullable Integer maxMovesInFlight) {
		return TestSettings.service("orders", shards, OwnershipMode.EXCLUSIVE, TIMEOUT, DropTimeoutPolicy.FENCE,
				maxMovesInFlight, 0.1, Duration.ZERO, true);
	}

	/** Starts and returns p2. One shard then begins to leave p1, whose handler hangs. */
	private ScriptedCluster.Member beginHandoff() {
		this.p1.heldShards().forEach((shard) -> this.p1.holdBack("DROP " + shard));
		return this.cluster.start("p2");
	}

	/** Returns the shard that the controller has told p1 to drop. */
	private String leavingShard() {
		Map<String, Item> assignment = this.cluster.assignment("p1");
		return assignment.keySet()
			.stream()
			.filter((shard) -> assignment.get(shard).mark() == Mark.DROP)
			.findFirst()
			.orElseThrow();
	}

}
