package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Shards whose handler throws, is late, or hangs. */
class FailingShardTests {

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 0));

	private final Member one = this.cluster.start("p1", true);

	@Test
	void shardIsDroppedAfterEachFailedAttemptToAddIt() {
		this.one.fail("ADD a");
		create(List.of("a"));
		assertThat(this.cluster.trace()).startsWith("p1 ADD a held", "p1 DROP a held", "p1 ADD a held",
				"p1 DROP a held");
		assertThat(this.one.given()).noneMatch(Shard::held)
			.extracting(Shard::epoch)
			.containsOnly(describe("a").epoch());
	}

	@Test
	void addCallbackThatReturnsAfterItsTimeoutCountsAsSuccessful() {
		this.one.holdBack("ADD a");
		create(List.of("a"));
		pass(50);
		assertThat(describe("a").state()).isEqualTo(ShardState.FAILING);
		this.one.letReturn("ADD a");
		pass(11);
		assertThat(this.cluster.trace()).containsExactly("p1 ADD a held");
		assertThat(describe("a").state()).isEqualTo(ShardState.HELD);
	}

	@Test
	void hungAddCallbackIsInterruptedAndRetriedEvenIfItThenReturnsNormally() {
		this.one.holdBack("ADD a");
		create(List.of("a"));
		pass(130);
		this.one.letReturn("ADD a");
		pass(11);
		assertThat(this.cluster.trace()).containsExactly("p1 ADD a held", "p1 interrupt", "p1 DROP a held",
				"p1 ADD a held");
	}

	@Test
	void slowAddDoesNotDelayTheTimeoutOfALaterCall() {
		this.one.holdBack("ADD a");
		this.one.holdBack("ADD b");
		create(List.of("a"));
		pass(45);
		create(List.of("a", "b"));
		pass(25);
		assertThat(describe("b").state()).isEqualTo(ShardState.FAILING);
	}

	@Test
	void timeInTheQueueDoesNotCountAgainstTheTimeout() {
		this.one.queue("ADD a");
		create(List.of("a"));
		pass(50);
		assertThat(this.cluster.trace()).doesNotContain("p1 interrupt");
		assertThat(describe("a").state()).isEqualTo(ShardState.ADDING);
	}

	@Test
	void failingShardsCauseNoMovesOfHealthyShardsAndNoStoreWrites() {
		Member two = this.cluster.start("p2");
		ids(12).forEach((id) -> this.one.fail("ADD " + id));
		create(ids(12));
		int commits = this.one.commits() + two.commits();
		this.cluster.trace();
		pass(150);
		assertThat(this.cluster.trace()).isNotEmpty().noneMatch((line) -> line.startsWith("p2"));
		assertThat(this.one.commits() + two.commits()).isEqualTo(commits);
	}

	@Test
	void shardsRecoverWithJitterWithinTenSecondsAfterAnOutage() {
		ids(30).forEach((id) -> this.one.fail("ADD " + id));
		create(ids(30));
		pass(120);
		ids(30).forEach((id) -> this.one.succeed("ADD " + id));
		pass(3);
		assertThat(this.one.heldShards()).hasSizeBetween(1, 29);
		pass(7);
		assertThat(this.one.heldShards()).hasSize(30);
	}

	@Test
	void failuresAreSummarizedInTheLogAndTheirMessagesAreNotPublished() {
		ids(30).forEach((id) -> this.one.fail("ADD " + id));
		create(ids(30));
		pass(70);
		assertThat(this.one.warnings()).hasSize(2)
			.last()
			.asString()
			.contains("30 shards", "IllegalStateException: planted");
		assertThat(describe("d0").state()).isEqualTo(ShardState.FAILING);
		assertThat(describe("d0").reason()).isEqualTo("its add fails with IllegalStateException");
	}

	@Test
	void briefFailureIsNotReported() {
		create(List.of("other"));
		this.one.fail("ADD a");
		this.cluster.write("specs/a", UserRequests.encodeSpec(ShardSpec.of("a")));
		this.cluster.pass(Duration.ofMillis(500));
		assertThat(this.cluster.trace()).contains("p1 DROP a held");
		assertThat(describe("a").state()).isEqualTo(ShardState.ADDING);
	}

	@Test
	void singleShardMovesToAnotherHostAfterFailingForAMinute() {
		this.one.fail("ADD leader");
		create(List.of("leader"));
		this.cluster.start("p2").fail("ADD leader");
		Member three = this.cluster.start("p3");
		pass(55);
		assertThat(describe("leader").owner()).isEqualTo("p1");
		pass(10);
		assertThat(describe("leader").owner()).isEqualTo("p2");
		pass(160);
		assertThat(three.heldShards()).containsExactly("leader");
	}

	@Test
	void movingAFailingShardDoesNotDisplaceAHealthyShard() {
		this.one.fail("ADD a");
		create(List.of("a"));
		Member two = this.cluster.start("p2");
		create(List.of("b"));
		Member three = this.cluster.start("p3");
		pass(100);
		assertThat(three.heldShards()).containsExactly("a");
		assertThat(two.given()).singleElement().matches(Shard::held);
	}

	@Test
	void hangingAddCallbacksDoNotDelayTheMovesOfHealthyShards() {
		ids(20).forEach((id) -> this.one.holdBack("ADD " + id));
		create(ids(40));
		Member two = this.cluster.start("p2");
		this.one.stop(Duration.ofSeconds(30));
		pass(3);
		assertThat(two.heldShards()).hasSize(20);
	}

	@Test
	void shutdownWaitsForTheAddCallbackOfAFailingShard() {
		this.one.fail("ADD a");
		create(List.of("a"));
		this.one.holdBack("ADD a");
		pass(10);
		this.one.stop(Duration.ofSeconds(30));
		pass(1);
		this.one.letReturn("ADD a");
		assertThat(this.cluster.trace()).endsWith("p1 ADD a held", "p1 DROP a held");
	}

	@Test
	void shardWithAHungAddCallbackIsStillReportedAsFailingAfterItsTaskChanges() {
		this.one.holdBack("ADD a");
		create(List.of("a"));
		pass(25);
		this.cluster.write("specs/a", UserRequests.encodeSpec(ShardSpec.builder("a").task("corrected").build()));
		pass(50);
		assertThat(describe("a").state()).isEqualTo(ShardState.FAILING);
		this.one.letReturn("ADD a");
		pass(1);
		assertThat(describe("a").state()).isEqualTo(ShardState.HELD);
	}

	@Test
	void slowDropsDoNotKeepAShutdownFromDroppingTheOtherShards() {
		create(ids(40));
		ids(40).forEach((id) -> this.one.holdBack("DROP " + id));
		this.cluster.start("p2");
		this.one.stop(Duration.ofSeconds(15));
		pass(9);
		assertThat(this.cluster.trace()).filteredOn((line) -> line.startsWith("p1 DROP")).hasSize(8);
		pass(3);
		assertThat(this.cluster.trace()).filteredOn((line) -> line.matches("p1 DROP .* held")).hasSize(32);
	}

	private static List<String> ids(int count) {
		return IntStream.range(0, count).mapToObj((number) -> "d" + number).toList();
	}

	private void create(List<String> ids) {
		ids.forEach((id) -> this.cluster.write("specs/" + id, UserRequests.encodeSpec(ShardSpec.of(id))));
		pass(5);
	}

	private void pass(int seconds) {
		this.cluster.pass(Duration.ofSeconds(seconds));
	}

	private ShardInfo describe(String id) {
		return this.one.machine()
			.snapshot()
			.description()
			.shards()
			.stream()
			.filter((shard) -> shard.id().equals(id))
			.findFirst()
			.orElseThrow();
	}

}
