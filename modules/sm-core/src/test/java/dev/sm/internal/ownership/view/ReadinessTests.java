package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.Set;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Instances that cannot serve, because they are starting or others cannot reach them. */
class ReadinessTests {

	private ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 6));

	@ParameterizedTest
	@EnumSource(names = { "LOADING", "CALLING" })
	void instanceGetsNoShardFromOthersBeforeItIsReady(Stage stage) {
		this.cluster.start("p1");
		Member starting = this.cluster.start("p2", offer(stage));
		this.cluster.pass(Duration.ofMinutes(1));
		assertThat(starting.given()).isEmpty();
		tell(starting, new ServiceEvent.Offered(offer(Stage.READY)));
		assertThat(starting.heldShards()).hasSize(3);
	}

	@Test
	void instanceGetsNoOfferedShardFromOthersBeforeItIsReady() {
		this.cluster = new ScriptedCluster(TestSettings.service("orders", 0));
		this.cluster.startOffering("p1", "a", "b");
		Member starting = this.cluster.start("p2", offer(Stage.CALLING, "a", "b"));
		assertThat(starting.given()).isEmpty();
		tell(starting, new ServiceEvent.Offered(offer(Stage.READY, "a", "b")));
		assertThat(starting.heldShards()).hasSize(1);
	}

	/** Its startup may be waiting for a keyed call, which needs an owner. */
	@Test
	void instanceAtTheLatestStartupStageGetsAllShardsIfNoneIsReady() {
		this.cluster.start("p1", offer(Stage.LOADING));
		assertThat(this.cluster.start("p2", offer(Stage.CALLING)).heldShards()).hasSize(6);
	}

	@Test
	void startingInstanceTakesOverWhenTheLastReadyInstanceStops() {
		Member ready = this.cluster.start("p1");
		Member starting = this.cluster.start("p2", offer(Stage.LOADING));
		ready.stop(Duration.ofMinutes(1));
		this.cluster.pass(Duration.ofSeconds(1));
		assertThat(starting.heldShards()).hasSize(6);
	}

	@Test
	void instanceGivesUpItsShardsOnlyIfMostOthersCannotReachIt() {
		Member one = this.cluster.start("p1", true);
		Member two = this.cluster.start("p2", true);
		Member unreachable = this.cluster.start("p3", true);
		tell(one, cannotReach(unreachable));
		assertThat(unreachable.heldShards()).hasSize(2);
		tell(two, cannotReach(unreachable));
		assertThat(unreachable.heldShards()).isEmpty();
	}

	@Test
	void twoInstancesThatCannotReachEachOtherLeaveAllShardsToTheOlder() {
		Member older = this.cluster.start("p1", true);
		Member newer = this.cluster.start("p2", true);
		tell(newer, cannotReach(older));
		tell(older, cannotReach(newer));
		assertThat(older.heldShards()).hasSize(6);
	}

	private void tell(Member member, ServiceEvent event) {
		member.deliver(event);
		this.cluster.pass(Duration.ofSeconds(1));
	}

	private static ServiceEvent cannotReach(Member member) {
		return new ServiceEvent.PeersUnreachable(Set.of(member.session().id()));
	}

	private static Offer offer(Stage stage, String... shards) {
		return new Offer(Set.of(shards), Set.of(), stage);
	}

}
