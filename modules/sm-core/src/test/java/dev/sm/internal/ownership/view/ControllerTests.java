package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.Map;

import dev.sm.internal.ownership.BusyTime.Sample;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StatusDocument.Held;
import dev.sm.internal.ownership.document.StatusDocument.Stage;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The controller runs on p1. The tests play p2, which owns the only shard. */
class ControllerTests {

	private static final ServiceSettings SETTINGS = TestSettings.service("orders", 1);

	private static final Duration SECOND = Duration.ofSeconds(1);

	private static final String SESSION = "session-of-p2";

	private static final Item OWN = new Item(Mark.OWN, 7);

	private final ScriptedCluster cluster = new ScriptedCluster(SETTINGS);

	private Member controller;

	@BeforeEach
	void start() {
		this.cluster.register("p2", SESSION);
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(OWN.epoch()));
		this.cluster.assign("p2", SESSION, Map.of("0", OWN));
		this.controller = this.cluster.start("p1", true);
	}

	@Test
	void shardIsReassignedOnlyAfterThePreviousOwnerConfirmsDroppingIt() {
		moveTo("p1");
		Held dropping = new Held(Stage.DROPPING, OWN.epoch(), Double.NaN, Sample.IDLE, "");
		report(SESSION, orderRevision(), Map.of("0", dropping));
		assertThat(this.controller.heldShards()).isEmpty();
		report(SESSION, orderRevision(), Map.of());
		assertTakenOverWithAHigherEpoch();
	}

	/** Such a status may lack the shard only because its add had not begun. */
	@Test
	void statusOlderThanTheDropOrderDoesNotReleaseTheShard() {
		moveTo("p1");
		report(SESSION, orderRevision() - 1, Map.of());
		assertThat(this.controller.heldShards()).isEmpty();
	}

	@Test
	void statusOfAnotherSessionDoesNotReleaseTheShard() {
		moveTo("p1");
		report("another-session", orderRevision(), Map.of());
		assertThat(this.controller.heldShards()).isEmpty();
	}

	@Test
	void statusWithoutTheShardDoesNotReleaseItUnlessADropWasOrdered() {
		report(SESSION, orderRevision(), Map.of());
		moveTo("p1");
		assertThat(this.controller.heldShards()).isEmpty();
	}

	@Test
	void shardOfACrashedOwnerIsAssignedAsSoonAsItsSessionIsEnded() {
		this.cluster.endSession(SESSION);
		assertTakenOverWithAHigherEpoch();
	}

	@Test
	void ownerThatHasRestartedGetsItsShardWithAHigherEpoch() {
		this.cluster.register("p2", "later-session");
		assertThat(order().epoch()).isGreaterThan(OWN.epoch());
	}

	@Test
	void ownerIsOrderedToDropOnlyWhenTheNextOwnerHasPrepared() {
		this.controller.holdBack("PREPARE 0");
		moveTo("p1");
		assertThat(order()).isEqualTo(OWN);
		this.controller.letReturn("PREPARE 0");
		assertThat(order().mark()).isEqualTo(Mark.DROP);
	}

	@Test
	void nextOwnerThatNeverPreparesDelaysTheMoveByOneHandlerTimeout() {
		this.controller.queue("PREPARE 0");
		moveTo("p1");
		this.cluster.pass(SETTINGS.handlerTimeout().minusMillis(1));
		assertThat(order()).isEqualTo(OWN);
		this.cluster.pass(Duration.ofMillis(1));
		assertThat(order().mark()).isEqualTo(Mark.DROP);
	}

	@Test
	void cancelledMoveDiscardsThePreparedShard() {
		this.controller.holdBack("PREPARE 0");
		moveTo("p1");
		moveTo("p2");
		this.controller.letReturn("PREPARE 0");
		assertThat(this.cluster.trace()).containsExactly("p1 PREPARE 0", "p1 DISCARD 0");
		assertThat(order()).isEqualTo(OWN);
	}

	@Test
	void nextOwnerIsRemovedFromTheDropOrderWhenTheTargetChanges() {
		moveTo("p1");
		moveTo("p2");
		assertThat(order()).isEqualTo(new Item(Mark.DROP, OWN.epoch()));
	}

	@Test
	void unreadableAssignmentBlocksReassignmentUntilItsParticipantHasDroppedTheShard() {
		this.cluster.write("assignments/p2", "garbage");
		moveTo("p1");
		assertThat(this.controller.heldShards()).isEmpty();
		report(SESSION, orderRevision(), Map.of());
		assertTakenOverWithAHigherEpoch();
	}

	@Test
	void unreadableAssignmentIsNotReplacedWhileItsParticipantHoldsAnyShard() {
		moveTo("p2");
		this.cluster.write("assignments/p2", "garbage");
		Held dropping = new Held(Stage.DROPPING, OWN.epoch(), Double.NaN, Sample.IDLE, "");
		report(SESSION, orderRevision(), Map.of("another", dropping));
		assertThat(this.cluster.read("assignments/p2")).isEqualTo("garbage");
	}

	@Test
	void lateWriteOfAFormerControllerIsRejected() {
		this.controller.writeLate();
		this.cluster.endSession(SESSION);
		this.cluster.electAnotherController();
		this.controller.arrive();
		assertThat(this.cluster.assignment("p1")).isEmpty();
	}

	@Test
	void newControllerReadsTheStoreAgainAndMovesNothing() {
		this.controller.writeLate();
		this.cluster.delete("controller");
		this.controller.actions().clear();
		this.controller.arrive();
		assertThat(this.controller.actions()).hasAtLeastOneElementOfType(ServiceAction.ListKeys.class);
		assertThat(order()).isEqualTo(OWN);
	}

	@Test
	void assignmentThatFailedInAnOutageIsRetried() {
		this.controller.cutOff(true);
		this.cluster.endSession(SESSION);
		assertThat(this.controller.heldShards()).isEmpty();
		this.controller.cutOff(false);
		this.cluster.pass(SECOND);
		assertTakenOverWithAHigherEpoch();
	}

	@Test
	void nothingIsAssignedForOneSessionTimeoutAfterTheEpochCounterWentBack() {
		this.cluster.write("epoch", DocumentCodec.encodeEpoch(OWN.epoch() - 1));
		assertTakeoverWaitsForOneSessionTimeout();
	}

	@Test
	void lateCleanupKeepsAnAssignmentThatIsInUseAgain() {
		this.controller.writeLate();
		this.cluster.assign("p3", "ended-session", Map.of());
		this.cluster.register("p3", "later-session");
		this.controller.arrive();
		assertThat(this.cluster.read("assignments/p3")).isNotEmpty();
	}

	@Test
	void nothingIsAssignedForOneSessionTimeoutAfterTheEpochCounterHasVanished() {
		this.cluster.delete("epoch");
		assertTakeoverWaitsForOneSessionTimeout();
	}

	/** A restore may have removed the session of an owner that is still running. */
	private void assertTakeoverWaitsForOneSessionTimeout() {
		this.cluster.endSession(SESSION);
		this.cluster.pass(this.controller.session().ttl().minusMillis(1));
		assertThat(this.controller.heldShards()).isEmpty();
		this.cluster.pass(Duration.ofMillis(1));
		assertTakenOverWithAHigherEpoch();
	}

	private void moveTo(String participant) {
		this.cluster.write("moves/0", UserRequests.encodeMove(participant));
	}

	private void report(String session, long revision, Map<String, Held> held) {
		StatusDocument status = new StatusDocument(session, revision, StatusDocument.NONE_HELD.withAll(held),
				StatusDocument.NONE_PREPARED, StatusDocument.NONE_FAILING);
		this.cluster.write("status/p2", status.encode(), session);
		this.cluster.pass(SECOND);
	}

	private Item order() {
		return this.cluster.assignment("p2").get("0");
	}

	private long orderRevision() {
		return this.cluster.revision("assignments/p2");
	}

	private void assertTakenOverWithAHigherEpoch() {
		assertThat(this.controller.heldShards()).containsExactly("0");
		assertThat(this.controller.machine().owned().get("0").epoch()).isGreaterThan(OWN.epoch());
	}

}
