package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.BackgroundWork;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.NextOwner;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StatusDocument.Held;
import dev.sm.internal.ownership.document.StatusDocument.Stage;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.view.ScriptedCluster.Member;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** One running participant. The tests play the controller and the next owner. */
class ParticipantTests {

	private static final Duration SECOND = Duration.ofSeconds(1);

	private static final Duration LOAD_INTERVAL = Duration.ofSeconds(10);

	private static final Duration HANDLER_TIMEOUT = Duration.ofSeconds(20);

	private static final String NEXT_SESSION = "session-of-p2";

	private static final Item OWN = new Item(Mark.OWN, 7);

	private static final Item DROP = new Item(Mark.DROP, OWN.epoch());

	private static final Item HANDED_OVER = new Item(Mark.OWN, 8);

	private static final Item HAND_OVER = new Item(Mark.DROP, OWN.epoch(),
			new NextOwner("p2", NEXT_SESSION, HANDED_OVER.epoch()));

	private ScriptedCluster cluster;

	private Member owner;

	private ManagedShard shard;

	@BeforeEach
	void start() {
		start(OwnershipMode.EXCLUSIVE);
	}

	@Test
	void frozenInstanceHoldsNoShardOnceItsSessionTtlHasPassed() {
		assertThat(this.shard.held()).isTrue();
		this.cluster.freeze(this.owner.session().ttl());
		assertThat(this.shard.held()).isFalse();
	}

	@Test
	void assignmentThatArrivesAfterAFreezeIsNotFollowed() {
		this.cluster.freeze(this.owner.session().ttl());
		assign(Map.of("0", OWN, "1", OWN));
		assertThat(this.cluster.trace()).containsExactly("p1 DROP 0");
	}

	@Test
	void assignmentOfAnEarlierSessionIsNotFollowed() {
		this.cluster.endSession(this.owner.crash());
		assertThat(this.cluster.start("p1").given()).isEmpty();
	}

	@Test
	void deletedAssignmentEndsAllOwnerships() {
		this.cluster.delete("assignments/p1");
		assertThat(this.cluster.trace()).containsExactly("p1 DROP 0");
	}

	@Test
	void withAffinityANewSessionKeepsTheShardsThatAreStillAssigned() {
		start(OwnershipMode.AFFINITY);
		assign(Map.of("0", OWN, "1", OWN));
		String expired = this.owner.session().id();
		this.cluster.freeze(this.owner.session().ttl());
		this.cluster.endSession(expired);
		this.cluster.assign("p1", expired, Map.of("0", OWN));
		this.owner.openSession();
		this.cluster.run();
		assertThat(this.owner.heldShards()).containsExactly("0");
	}

	@Test
	void shardWaitsForItsSpec() {
		assign(Map.of("0", OWN, "a", OWN));
		assertThat(this.cluster.trace()).isEmpty();
		this.cluster.write("specs/a", UserRequests.encodeSpec(ShardSpec.of("a")));
		assertThat(this.cluster.trace()).containsExactly("p1 ADD a held");
	}

	@Test
	void shardThatIsFencedOffAsksForAHigherEpoch() {
		this.owner.deliver(new ServiceEvent.FencedOff("0", OWN.epoch()));
		this.cluster.run();
		assertThat(this.cluster.trace()).containsExactly("p1 DROP 0");
		assertThat(reported().stage()).isEqualTo(Stage.ENDED);
	}

	@Test
	void changeMissedByTheWatchIsAppliedAfterTheWatchIsLost() {
		this.owner.watchLate();
		assign(Map.of("0", DROP));
		this.owner.loseWatches();
		this.cluster.pass(SECOND);
		assertThat(this.shard.held()).isFalse();
	}

	/**
	 * The controller would take the other session for ended, and give its shards away.
	 */
	@Test
	void lateRegistrationDoesNotOverwriteAnotherSessionsRegistration() {
		this.owner.writeLate();
		this.cluster.delete("participants/p1");
		this.cluster.register("p1", "twin");
		this.owner.arrive();
		this.cluster.pass(SECOND);
		assertThat(registration().sessionId()).isEqualTo("twin");
	}

	@Test
	void registrationAfterTheStoreLosesItsDataContainsTheHighestEpochSeen() {
		this.cluster.wipe();
		this.owner.openSession();
		this.cluster.pass(SECOND);
		assertThat(registration().seenEpoch()).isEqualTo(OWN.epoch());
	}

	@Test
	void instanceDoesNotRegisterInTheServiceOfAnotherApplication() {
		this.cluster.write("application",
				DocumentCodec.encodeApplication(new Application("billing", "com.acme.Billing")));
		assertThat(this.cluster.start("p3").actions()).hasAtLeastOneElementOfType(ServiceAction.Foreign.class)
			.doesNotContain(new ServiceAction.Ready());
		assertThat(this.cluster.read("participants/p3")).isEmpty();
	}

	@Test
	void failedRegistrationIsRetried() {
		this.owner.cutOff(true);
		this.owner.deliver(new ServiceEvent.PeersUnreachable(Set.of(NEXT_SESSION)));
		this.cluster.run();
		this.owner.cutOff(false);
		this.cluster.pass(Duration.ofMillis(100));
		assertThat(registration().cannotReach()).containsExactly(NEXT_SESSION);
	}

	@Test
	void failedStatusWriteIsRetriedWithTheInitialBackoffInEachOutage() {
		for (Item order : List.of(DROP, HANDED_OVER)) {
			this.owner.cutOff(true);
			assign(Map.of("0", order));
			this.owner.cutOff(false);
			this.cluster.pass(Duration.ofMillis(100));
			assertThat(status().docRevision()).isEqualTo(this.cluster.revision("assignments/p1"));
		}
	}

	@Test
	void dropIsReportedWithoutWaitingForOtherCalls() {
		this.owner.holdBack("DROP 0");
		this.owner.holdBack("ADD 1");
		assign(Map.of("0", DROP, "1", OWN));
		this.owner.letReturn("DROP 0");
		this.cluster.pass(Duration.ofMillis(1));
		assertThat(status().held()).containsOnlyKeys("1");
	}

	@Test
	void addedShardIsReportedWithADelayWhileOtherCallbacksAreRunning() {
		this.owner.holdBack("DROP 0");
		this.owner.holdBack("ADD 1");
		assign(Map.of("0", DROP, "1", OWN));
		this.owner.letReturn("ADD 1");
		assertThat(status().held().get("1").stage()).isEqualTo(Stage.ADDING);
		this.cluster.pass(Duration.ofMillis(100));
		assertThat(status().held().get("1").stage()).isEqualTo(Stage.HELD);
	}

	@Test
	void ownerHandsItsShardOverOnlyAfterTheDrop() {
		beginHandoff();
		assertThat(this.cluster.assignment("p2")).isEmpty();
		this.owner.letReturn("DROP 0");
		assertThat(this.cluster.assignment("p2")).isEqualTo(Map.of("0", HANDED_OVER));
		assertThat(this.cluster.assignment("p1")).isEmpty();
	}

	@Test
	void handoffThatArrivesAfterItsOrderWasWithdrawnIsRejected() {
		overtakeHandoff(() -> assign(Map.of("0", DROP)));
		assertThat(this.cluster.assignment("p2")).isEmpty();
		assertThat(status().held()).isEmpty();
	}

	@Test
	void handoffThatArrivesAfterTheNextOwnerHasRestartedIsRejected() {
		overtakeHandoff(() -> this.cluster.register("p2", "later-session"));
		assertThat(this.cluster.assignment("p2")).isEmpty();
	}

	@Test
	void handoffPreservesShardsAssignedConcurrentlyToTheNextOwner() {
		overtakeHandoff(() -> this.cluster.assign("p2", NEXT_SESSION, Map.of("1", OWN)));
		assertThat(this.cluster.assignment("p2")).isEqualTo(Map.of("0", HANDED_OVER, "1", OWN));
	}

	/** The next owner may hold any shard, which would look free in a new document. */
	@Test
	void handoffDoesNotReplaceAnUnreadableAssignment() {
		overtakeHandoff(() -> this.cluster.write("assignments/p2", "garbage"));
		assertThat(this.cluster.read("assignments/p2")).isEqualTo("garbage");
	}

	@Test
	void repeatedlyRejectedHandoffIsLeftToTheController() {
		beginHandoff();
		this.owner.watchLate();
		this.cluster.assign("p2", NEXT_SESSION, Map.of());
		this.owner.letReturn("DROP 0");
		this.cluster.pass(Duration.ofMillis(200));
		assertThat(status().held()).isEmpty();
		assertThat(this.cluster.assignment("p2")).isEmpty();
	}

	@Test
	void instanceThatHasReleasedItsShardsAddsNoMore() {
		this.cluster.endSession(NEXT_SESSION);
		this.owner.holdBack("DROP 0");
		this.owner.stop(Duration.ofMinutes(1));
		assign(Map.of("0", OWN, "1", OWN));
		assertThat(this.cluster.trace()).containsExactly("p1 DROP 0 held");
	}

	@Test
	void stoppingInstanceStaysRegisteredWhileItHoldsAShard() {
		this.cluster.endSession(NEXT_SESSION);
		this.owner.holdBack("DROP 0");
		this.owner.stop(Duration.ofMinutes(1));
		assertThat(registration().draining()).isTrue();
		this.owner.letReturn("DROP 0");
		assertThat(this.cluster.read("participants/p1")).isEmpty();
	}

	@Test
	void lateDeregistrationDoesNotDeleteALaterSessionsRegistration() {
		this.cluster.endSession(NEXT_SESSION);
		this.owner.holdBack("DROP 0");
		this.owner.stop(Duration.ofMinutes(1));
		this.owner.writeLate();
		this.owner.letReturn("DROP 0");
		this.cluster.register("p1", "later-session");
		this.owner.arrive();
		assertThat(registration().sessionId()).isEqualTo("later-session");
	}

	@Test
	void busyShardStartsNoWorkInTheLastThirdOfAShutdown() {
		deferDropForAnExport();
		this.owner.stop(Duration.ofSeconds(30));
		this.cluster.pass(Duration.ofSeconds(19));
		assertThat(this.shard.backgroundWork().admits("inbox 'mails'")).isTrue();
		this.cluster.pass(SECOND);
		assertThat(this.shard.backgroundWork().admits("inbox 'mails'")).isFalse();
	}

	@Test
	void statusAndLogNameTheJobThatCurrentlyDelaysAMove() {
		BackgroundWork.Permit export = deferDropForAnExport();
		this.shard.backgroundWork().acquire("job 'billing'");
		export.close();
		this.cluster.pass(LOAD_INTERVAL);
		assertThat(reported().waitsFor()).isEqualTo("job 'billing'");
		this.cluster.pass(LOAD_INTERVAL);
		assertThat(this.owner.actions())
			.filteredOn((action) -> action instanceof ServiceAction.Notify log && log.message().contains("waits for"))
			.singleElement()
			.asString()
			.contains("job 'billing'");
	}

	@Test
	void loadIsMeasuredEveryTenSecondsAndReported() {
		ServiceAction measure = new ServiceAction.MeasureLoads(List.of(this.shard));
		this.cluster.pass(LOAD_INTERVAL.multipliedBy(2));
		assertThat(this.owner.actions()).filteredOn(measure::equals).hasSize(2);
		this.owner.deliver(new ServiceEvent.LoadsMeasured(Map.of("0", 42.0)));
		this.cluster.pass(SECOND);
		assertThat(reported().load()).isEqualTo(42.0);
	}

	@Test
	void busyTimeIsReportedIfTheHandlerGivesNoLoad() {
		long beganAt = this.shard.busyTime().begin();
		this.cluster.pass(SECOND);
		this.shard.busyTime().end(beganAt);
		this.cluster.pass(LOAD_INTERVAL);
		assertThat(reported().shownLoad()).isPositive();
	}

	@Test
	void idleInstanceWakesUpWhenACallTimesOut() {
		this.cluster.pass(SECOND);
		beginHandoff();
		this.cluster.pass(HANDLER_TIMEOUT);
		assertThat(this.shard.held()).isFalse();
		assertThat(this.cluster.trace()).endsWith("p1 interrupt");
	}

	private void start(OwnershipMode mode) {
		this.cluster = new ScriptedCluster(TestSettings.service("orders", 2, mode, HANDLER_TIMEOUT,
				DropTimeoutPolicy.FENCE, null, 0.1, Duration.ZERO, true));
		this.cluster.electAnotherController();
		this.cluster.register("p2", NEXT_SESSION);
		this.owner = this.cluster.start("p1");
		assign(Map.of("0", OWN));
		this.shard = this.owner.machine().owned().get("0");
		this.cluster.trace();
	}

	private void assign(Map<String, Item> entries) {
		this.cluster.assign("p1", this.owner.session().id(), entries);
	}

	private void beginHandoff() {
		this.owner.holdBack("DROP 0");
		assign(Map.of("0", HAND_OVER));
	}

	/** Lets another write reach the store while the owner's handoff is on its way. */
	private void overtakeHandoff(Runnable write) {
		beginHandoff();
		this.owner.writeLate();
		this.owner.letReturn("DROP 0");
		write.run();
		this.owner.arrive();
		this.cluster.pass(SECOND);
	}

	private BackgroundWork.Permit deferDropForAnExport() {
		BackgroundWork.Permit export = this.shard.backgroundWork().acquire("job 'export'");
		this.owner.beginWork("0");
		assign(Map.of("0", DROP));
		assertThat(this.shard.backgroundWork().drain()).isNotDone();
		return export;
	}

	private Registration registration() {
		return Registration.decode(this.cluster.read("participants/p1"));
	}

	private StatusDocument status() {
		return StatusDocument.decode(this.cluster.read("status/p1"));
	}

	private Held reported() {
		return status().held().get("0");
	}

}
