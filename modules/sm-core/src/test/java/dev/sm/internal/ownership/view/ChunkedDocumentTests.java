package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ShardState;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Documents that do not fit into one key, which is a small one here.
 */
class ChunkedDocumentTests {

	private static final int SHARDS = 24;

	private final ScriptedCluster cluster = cluster(160);

	private ScriptedCluster cluster(int documentBytes) {
		return new ScriptedCluster(
				TestSettings.withDocumentBytes(TestSettings.service("orders", SHARDS), documentBytes));
	}

	@Test
	void documentThatDoesNotFitIntoOneKeyIsSplitIntoChunks() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		assertThat(p1.heldShards()).hasSize(SHARDS);
		assertThat(this.cluster.read("assignments/p1")).startsWith("v2\t");
		assertThat(this.cluster.read("status/p1")).startsWith("v2\t");
		assertThat(this.cluster.keys("assignments/p1")).hasSizeGreaterThan(5);
		assertThat(p1.machine().snapshot().description().shards())
			.allMatch((shard) -> shard.state() == ShardState.HELD);
		assertThat(this.cluster.unreadableKeys()).isEmpty();
	}

	@Test
	void shardsAreHandedOffAndTakenOver() {
		this.cluster.start("p1");
		ScriptedCluster.Member p2 = this.cluster.start("p2");
		ScriptedCluster.Member p3 = this.cluster.start("p3");
		this.cluster.pass(Duration.ofSeconds(2));
		assertThat(heldOnce()).isTrue();
		assertThat(List.of(p2, p3)).allMatch((member) -> member.heldShards().size() == SHARDS / 3);
		this.cluster.endSession(p2.crash());
		this.cluster.pass(Duration.ofSeconds(2));
		assertThat(heldOnce()).isTrue();
		assertThat(this.cluster.read("assignments/p2")).isEmpty();
		assertThat(this.cluster.keys("assignments/p2")).isEmpty();
	}

	@Test
	void oneChangeWritesOneChunk() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		p1.actions().clear();
		this.cluster.write("specs/s9", UserRequests.encodeSpec(ShardSpec.of("s9")));
		assertThat(p1.heldShards()).contains("s9");
		assertThat(writes(p1, "/sm/orders/assignments/p1/")).hasSizeBetween(1, 2);
		assertThat(this.cluster.keys("assignments/p1").size()).isGreaterThan(5);
	}

	@Test
	void oneChangeOfAStatusWritesOneChunk() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		this.cluster.write("specs/s9", UserRequests.encodeSpec(ShardSpec.of("s9")));
		this.cluster.pass(Duration.ofSeconds(1));
		p1.actions().clear();
		this.cluster.delete("specs/s9");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(p1.heldShards()).hasSize(SHARDS);
		assertThat(writes(p1, "/sm/orders/status/p1/").stream().map(Operation.Put::key).distinct()).hasSize(1);
		assertThat(this.cluster.keys("status/p1").size()).isGreaterThan(3);
		assertThat(p1.machine().snapshot().description().shards()).hasSize(SHARDS)
			.allMatch((shard) -> shard.state() == ShardState.HELD);
	}

	@Test
	void aStatusThatLostAChunkIsWrittenAgain() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		String chunk = this.cluster.keys("status/p1").get(1);
		String before = this.cluster.read(chunk);
		this.cluster.delete(chunk);
		this.cluster.pass(Duration.ofSeconds(2));
		assertThat(this.cluster.read(chunk)).isEqualTo(before);
		assertThat(p1.heldShards()).hasSize(SHARDS);
		assertThat(this.cluster.unreadableKeys()).isEmpty();
	}

	@Test
	void documentThatShrinksIsStoredInOneKeyAgainAndItsChunksAreRemoved() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		for (String other : List.of("p2", "p3", "p4", "p5", "p6", "p7", "p8")) {
			this.cluster.start(other);
		}
		this.cluster.pass(Duration.ofSeconds(3));
		assertThat(p1.heldShards()).hasSize(3);
		assertThat(heldOnce()).isTrue();
		assertThat(this.cluster.read("assignments/p1")).startsWith("v1\t");
		assertThat(this.cluster.keys("assignments/p1")).isEmpty();
		assertThat(this.cluster.keys("status/p1")).isEmpty();
	}

	@Test
	void missingChunkMakesADocumentUnreadable() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		this.cluster.trace();
		this.cluster.delete(this.cluster.keys("assignments/p1").get(1));
		assertThat(p1.warnings()).anyMatch((warning) -> warning.contains("is missing"));
		assertThat(this.cluster.trace()).hasSize(2 * SHARDS).contains("p1 DROP 0", "p1 ADD 0 held");
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(p1.heldShards()).hasSize(SHARDS);
		assertThat(this.cluster.unreadableKeys()).isEmpty();
	}

	@Test
	void staleChunkIsDetectedAndTheDocumentIsRewritten() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		String chunk = this.cluster.keys("assignments/p1")
			.stream()
			.filter((key) -> this.cluster.read(key).lines().count() == 2)
			.findFirst()
			.orElseThrow();
		String before = this.cluster.read(chunk);
		for (int i = 100; this.cluster.read(chunk).equals(before); i++) {
			this.cluster.write("specs/s" + i, UserRequests.encodeSpec(ShardSpec.of("s" + i)));
		}
		int held = p1.heldShards().size();
		this.cluster.write(chunk, before);
		assertThat(p1.warnings()).anyMatch((warning) -> warning.contains("is not the one that it lists"));
		this.cluster.pass(Duration.ofSeconds(2));
		assertThat(p1.heldShards()).hasSize(held);
		assertThat(this.cluster.unreadableKeys()).isEmpty();
	}

	@Test
	void corruptChunkCausesTheKeysToBeListedOnlyOnce() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		p1.holdBack("DROP 7");
		p1.actions().clear();
		this.cluster.write(this.cluster.keys("assignments/p1").get(1), "rubbish");
		this.cluster.pass(Duration.ofSeconds(5));
		assertThat(p1.actions()).filteredOn(ServiceAction.ListKeys.class::isInstance).hasSize(1);
	}

	@Test
	void orphanedChunksAreRemoved() {
		ScriptedCluster.Member p1 = this.cluster.start("p1");
		this.cluster.write("assignments/p1/b000000000001", "rubbish");
		this.cluster.write("status/gone/b0", "v2\tchunk\nH\t0\t5\tNaN");
		this.cluster.write("specs/s9", UserRequests.encodeSpec(ShardSpec.of("s9")));
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(this.cluster.keys("assignments/p1")).noneMatch((key) -> key.endsWith("b000000000001"));
		assertThat(this.cluster.keys("status/gone")).isEmpty();
		assertThat(p1.heldShards()).hasSize(SHARDS + 1);
	}

	@Test
	void statusWrittenInSeveralTransactionsReportsRevisionZeroUntilItIsComplete() {
		ScriptedCluster.Member p1 = cluster(60).start("p1");
		List<Long> reflected = new ArrayList<>();
		writes(p1, "/sm/orders/status/p1").stream()
			.filter((put) -> put.key().equals("/sm/orders/status/p1") && put.value().startsWith("v2"))
			.forEach((put) -> reflected.add(Long.valueOf(put.value().split("\t|\n")[2])));
		assertThat(reflected).hasSizeGreaterThan(1).startsWith(0L);
		assertThat(reflected.get(reflected.size() - 1)).isPositive();
	}

	@Test
	void shardThatFitsIntoNoChunkIsReported() {
		ScriptedCluster small = new ScriptedCluster(
				TestSettings.withDocumentBytes(TestSettings.service("orders", 0), 60));
		ScriptedCluster.Member p1 = small.start("p1");
		List<String> sameHash = List.of("s87705", "s239349", "s339762", "s574668");
		sameHash.forEach((id) -> small.write("specs/" + id, UserRequests.encodeSpec(ShardSpec.of(id))));
		small.pass(Duration.ofSeconds(3));
		assertThat(p1.heldShards()).isNotEmpty();
		assertThat(p1.machine().snapshot().description().shards())
			.filteredOn((shard) -> shard.state() == ShardState.UNPLACED)
			.isNotEmpty()
			.allMatch((shard) -> shard.reason().contains("is full"));
	}

	private boolean heldOnce() {
		List<String> held = this.cluster.members()
			.stream()
			.map(ScriptedCluster.Member::heldShards)
			.flatMap(Collection::stream)
			.toList();
		Set<String> once = new TreeSet<>(held);
		return held.size() == SHARDS && once.size() == SHARDS;
	}

	private static List<Operation.Put> writes(ScriptedCluster.Member member, String prefix) {
		List<Operation.Put> writes = new ArrayList<>();
		for (ServiceAction action : member.actions()) {
			if (action instanceof ServiceAction.Commit commit) {
				Transaction transaction = commit.transaction();
				for (Operation operation : transaction.operations()) {
					if (operation instanceof Operation.Put put && put.key().startsWith(prefix)) {
						writes.add(put);
					}
				}
			}
		}
		return writes;
	}

}
