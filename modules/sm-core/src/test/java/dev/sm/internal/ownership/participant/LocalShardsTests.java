package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StatusDocument.Held;
import dev.sm.internal.ownership.document.StatusDocument.Stage;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import dev.sm.internal.ownership.view.ServiceAction.Invoke;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.NullSource;
import org.slf4j.event.Level;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The life cycle of a shard on one participant. The tests play controller and handler.
 */
class LocalShardsTests {

	private static final String ID = "a";

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final Duration MAX_BACKOFF = Duration.ofSeconds(10);

	private static final long EPOCH = 7;

	private static final Item PREPARE = new Item(Mark.PREPARE, 0);

	private static final Item OWN = new Item(Mark.OWN, EPOCH);

	private static final Item OWN_AGAIN = new Item(Mark.OWN, EPOCH + 1);

	private static final Item DROP = new Item(Mark.DROP, EPOCH);

	private final ActionQueue out = new ActionQueue();

	private final List<Invoke> invocations = new ArrayList<>();

	private final List<String> log = new ArrayList<>();

	private LocalShards shards = create(DropTimeoutPolicy.FENCE);

	private long now = Duration.ofDays(1).toNanos();

	private boolean specKnown = true;

	private int interrupts;

	@ParameterizedTest
	@NullSource
	@MethodSource("entriesWithoutTheEpoch")
	void shardIsLostImmediatelyWhenItsEntryNoLongerGrantsItsEpoch(Item entry) {
		ManagedShard shard = own();
		assign(entry);
		assertThat(shard.held()).isFalse();
		assertThat(shard.lost().toCompletableFuture()).isDone();
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP);
		assertThat(lastCall().deferrable()).isFalse();
	}

	static List<Item> entriesWithoutTheEpoch() {
		return List.of(PREPARE, OWN_AGAIN, new Item(Mark.OWN, EPOCH - 1));
	}

	@Test
	void shardIsHeldAndReportedUntilItsPlannedDropHasReturned() {
		ManagedShard shard = own();
		assign(DROP);
		assertThat(shard.held()).isTrue();
		assertThat(reported().stage()).isEqualTo(Stage.DROPPING);
		succeed();
		assertThat(shard.held()).isFalse();
		assertThat(reported()).isNull();
		assertThat(this.shards.owned()).isEmpty();
	}

	@Test
	void failedDropIsLoggedAndEndsTheOwnership() {
		ManagedShard shard = own();
		assign(DROP);
		fail();
		assertThat(shard.held()).isFalse();
		assertThat(this.log).containsExactly("the handler failed to drop shard 'a': IOException: offline");
	}

	@Test
	void eachAddIsFollowedByOneDropBeforeTheNextAdd() {
		assign(OWN);
		assign(OWN_AGAIN);
		assertThat(calls()).containsExactly(Call.ADD);
		succeed();
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP);
		succeed();
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP, Call.ADD);
		assertThat(lastCall().shard().epoch()).isEqualTo(OWN_AGAIN.epoch());
	}

	@Test
	void shardIsNotAddedAgainAtAnEpochThatHasEnded() {
		own();
		assign(null);
		succeed();
		assign(OWN);
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP);
		assertThat(reported().stage()).isEqualTo(Stage.ENDED);
	}

	@ParameterizedTest
	@MethodSource("entriesThatNeedTheTask")
	void handlerIsNotCalledBeforeTheSpecHasArrived(Item entry) {
		this.specKnown = false;
		assign(entry);
		assertThat(calls()).isEmpty();
		this.specKnown = true;
		step();
		assertThat(calls()).hasSize(1);
	}

	static List<Item> entriesThatNeedTheTask() {
		return List.of(PREPARE, OWN);
	}

	@Test
	void shardIsReportedAsPreparedOnlyWhenTheHandlerHasReturned() {
		assign(PREPARE);
		assertThat(lastCall().shard().held()).isFalse();
		assertThat(status().prepared()).isEmpty();
		succeed();
		assertThat(status().prepared()).containsOnlyKeys(ID);
	}

	@Test
	void shardThatIsBeingDiscardedHasToBePreparedAgain() {
		assign(PREPARE);
		succeed();
		assign(null);
		assign(PREPARE);
		assertThat(status().prepared()).isEmpty();
		succeed();
		assertThat(calls()).containsExactly(Call.PREPARE, Call.DISCARD, Call.PREPARE);
	}

	@Test
	void prepareThatIgnoresItsInterruptCountsAsDoneAfterASecondTimeout() {
		assign(PREPARE);
		pass(TIMEOUT.multipliedBy(2).minusNanos(1));
		assertThat(status().prepared()).isEmpty();
		assertReportedUrgently(() -> pass(Duration.ofNanos(1)));
		assertThat(status().prepared()).containsOnlyKeys(ID);
		assertThat(this.interrupts).isOne();
	}

	@Test
	void dropThatTimesOutIsInterruptedAndItsShardIsNoLongerHeld() {
		ManagedShard shard = own();
		assign(DROP);
		pass(TIMEOUT.minusNanos(1));
		assertThat(shard.held()).isTrue();
		assertReportedUrgently(() -> pass(Duration.ofNanos(1)));
		assertThat(shard.held()).isFalse();
		assertThat(reported()).isNull();
		assertThat(this.interrupts).isOne();
		assertThat(this.log).singleElement().asString().contains("its handler has not returned");
	}

	@ParameterizedTest
	@EnumSource(names = { "WAIT", "EXIT" })
	void shardStaysHeldAndReportedAfterADropTimeoutUnderWaitOrExitPolicy(DropTimeoutPolicy policy) {
		this.shards = create(policy);
		ManagedShard shard = own();
		assign(DROP);
		pass(TIMEOUT.multipliedBy(3));
		assertThat(shard.held()).isTrue();
		assertThat(reported().stage()).isEqualTo(Stage.DROPPING);
	}

	@Test
	void hangingAddCallbackKeepsTheShardUntilTheShardHasToMove() {
		assign(OWN);
		pass(TIMEOUT.multipliedBy(3));
		assertThat(lastCall().shard().held()).isTrue();
		assertThat(this.log).singleElement().asString().contains("sm.shards.handler-timeout");
		assign(DROP);
		assertThat(this.interrupts).isOne();
		assertThat(lastCall().shard().held()).as("while it may react").isTrue();
		pass(Duration.ofSeconds(1));
		assertThat(lastCall().shard().held()).isFalse();
		assertThat(reported()).isNull();
		assertThat(calls()).containsExactly(Call.ADD);
	}

	@Test
	void moveWaitsForARunningAddCallback() {
		assign(OWN);
		assign(DROP);
		assertThat(this.interrupts).isZero();
		assertThat(reported().stage()).isEqualTo(Stage.BUSY);
	}

	@Test
	void changedTaskInterruptsARunningAddOnlyAtItsTimeout() {
		assign(OWN);
		this.shards.taskChanged(ID, "another task");
		assertInterruptedAtTheTimeout();
	}

	@Test
	void deletionInterruptsARunningAddOnlyAtItsTimeout() {
		assign(OWN);
		this.shards.deleted(ID);
		assertInterruptedAtTheTimeout();
	}

	@Test
	void restartedShardAsksForAHigherEpoch() {
		ManagedShard shard = own();
		restart(EPOCH);
		assertThat(shard.isObsolete()).isTrue();
		succeed();
		assertThat(reported().stage()).isEqualTo(Stage.ENDED);
	}

	@Test
	void secondConsecutiveRestartBacksOffBeforeAddingTheShard() {
		own();
		restart(EPOCH);
		succeed();
		assign(OWN_AGAIN);
		succeed();
		restart(OWN_AGAIN.epoch());
		succeed();
		assign(new Item(Mark.OWN, OWN_AGAIN.epoch() + 1));
		assertThat(calls()).endsWith(Call.DROP);
		assertThat(status().failing()).isEmpty();
		pass(MAX_BACKOFF);
		assertThat(calls()).endsWith(Call.ADD);
	}

	@Test
	void lateRequestsOfAnEarlierOwnershipAreIgnored() {
		own();
		this.shards.fencedOff(ID, EPOCH - 1, this.now);
		restart(EPOCH - 1);
		assertThat(reported().stage()).isEqualTo(Stage.HELD);
	}

	@Test
	void fencedOffShardIsLostImmediatelyAndAddedAgainAfterOneSecond() {
		ManagedShard shard = own();
		this.shards.fencedOff(ID, EPOCH, this.now);
		assertThat(shard.held()).isFalse();
		step();
		succeed();
		assertThat(reported().stage()).isEqualTo(Stage.ENDED);
		assign(OWN_AGAIN);
		pass(Duration.ofMillis(999));
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP);
		pass(Duration.ofMillis(1));
		assertThat(calls()).endsWith(Call.ADD);
		assertThat(this.log).singleElement().asString().contains("the database has a higher epoch");
	}

	@Test
	void failedAddCallbackIsReportedAndRetriedAfterABackoff() {
		assign(OWN);
		assertThat(lastCall().retry()).isFalse();
		pass(Duration.ofSeconds(1));
		fail();
		assertThat(status().failing()).containsEntry(ID, "its add fails with IOException");
		assertThat(reported().stage()).isEqualTo(Stage.ADDING);
		succeed();
		assertThat(calls()).containsExactly(Call.ADD, Call.DROP);
		pass(MAX_BACKOFF);
		assertThat(lastCall().retry()).isTrue();
		succeed();
		assertThat(status().failing()).isEmpty();
	}

	@Test
	void changedTaskResetsTheBackoff() {
		assign(OWN);
		for (int attempt = 0; attempt < 5; attempt++) {
			pass(MAX_BACKOFF);
			fail();
			succeed();
		}
		this.shards.taskChanged(ID, "another task");
		assign(OWN_AGAIN);
		fail();
		succeed();
		pass(Duration.ofMillis(250));
		assertThat(calls()).endsWith(Call.ADD);
	}

	/**
	 * Each retry may hang, so an outage of many devices could otherwise block all calls.
	 */
	@Test
	void atMostAThousandRetriesRunConcurrently() {
		ShardMap<Item> devices = AssignmentDocument.NOTHING;
		for (int device = 0; device < 1001; device++) {
			devices = devices.with("device-" + device, OWN);
		}
		this.shards.assign(devices);
		step();
		endAllCalls("IOException: offline");
		endAllCalls(null);
		this.now += MAX_BACKOFF.toNanos();
		step();
		assertThat(this.invocations).hasSize(1000);
		this.shards.assign(devices.with("healthy", OWN));
		step();
		assertThat(lastCall().shard().id()).isEqualTo("healthy");
	}

	@Test
	void longWorkDelaysTheMoveButNotTheOtherWorkOfItsShard() {
		ManagedShard shard = own();
		deferDropForAnExport(shard);
		pass(Duration.ofHours(1));
		assertThat(shard.held()).isTrue();
		assertThat(reported().stage()).isEqualTo(Stage.BUSY);
		assertThat(shard.calls().tryAcquire(false)).isNotNull();
		assertThat(shard.backgroundWork().admits("inbox 'mails'")).isTrue();
		assertThat(this.interrupts).isZero();
	}

	@Test
	void deferredDropProceedsOnlyWhenTheWorkOfTheCurrentEpochHasFinished() {
		deferDropForAnExport(own());
		this.shards.quiesced(ID, EPOCH - 1);
		step();
		assertThat(reported().stage()).isEqualTo(Stage.BUSY);
		this.shards.quiesced(ID, EPOCH);
		step();
		assertThat(reported().stage()).isEqualTo(Stage.DROPPING);
		assertThat(lastCall().deferrable()).isFalse();
	}

	@Test
	void statusNamesTheWorkThatDelaysAMove() {
		deferDropForAnExport(own());
		assertThat(reported().waitsFor()).isEqualTo("job 'export'");
	}

	private LocalShards create(DropTimeoutPolicy policy) {
		ServiceSettings settings = TestSettings.service("orders", 0, OwnershipMode.EXCLUSIVE, TIMEOUT, policy, null,
				0.1, Duration.ZERO, true);
		return new LocalShards(settings, this.out, this::newShard, (id) -> this.specKnown);
	}

	private OwnedShard newShard(String id, long epoch) {
		return new OwnedShard("orders", "orders", id, null, epoch, new ShardCount(0, null), () -> this.now, null);
	}

	private ManagedShard own() {
		assign(OWN);
		succeed();
		return this.shards.owned().get(ID);
	}

	private void assign(Item entry) {
		this.shards.assign(AssignmentDocument.NOTHING.set(ID, entry));
		step();
	}

	private void restart(long epoch) {
		this.shards.restart(ID, epoch, this.now);
		step();
	}

	private void deferDropForAnExport(ManagedShard shard) {
		shard.backgroundWork().acquire("job 'export'");
		assign(DROP);
		assertThat(lastCall().deferrable()).isTrue();
		assertThat(shard.backgroundWork().drain()).isNotDone();
		this.shards.deferred(lastCall().invocationId());
		step();
	}

	/** Lets the handler return from its last call. */
	private void succeed() {
		end(lastCall(), null);
		step();
	}

	/** Lets the handler throw in its last call. */
	private void fail() {
		end(lastCall(), "IOException: offline");
		step();
	}

	private void endAllCalls(String error) {
		this.invocations.forEach((call) -> end(call, error));
		this.invocations.clear();
		step();
	}

	private void end(Invoke call, String error) {
		this.shards.done(new ServiceEvent.InvocationDone(call.invocationId(), error), this.now);
	}

	/** Lets time pass, with a step at each deadline that the shards ask for. */
	private void pass(Duration time) {
		long end = this.now + time.toNanos();
		while (nextDeadline() <= end) {
			this.now = nextDeadline();
			step();
		}
		this.now = end;
	}

	private long nextDeadline() {
		NextDeadline deadline = new NextDeadline(this.now);
		this.shards.wake(deadline);
		return deadline.earliestNanos().orElse(Long.MAX_VALUE);
	}

	private void step() {
		this.shards.advance(this.now);
		for (ServiceAction action : this.out.drain()) {
			if (action instanceof Invoke call) {
				this.invocations.add(call);
				this.shards.started(call.invocationId(), this.now);
			}
			else if (action instanceof ServiceAction.Interrupt) {
				this.interrupts++;
			}
			else if (action instanceof ServiceAction.Notify notify && notify.level() != Level.DEBUG) {
				this.log.add(notify.message());
			}
		}
	}

	private void assertInterruptedAtTheTimeout() {
		step();
		pass(this.shards.settings().handlerTimeout().minusMillis(1));
		assertThat(this.interrupts).isZero();
		pass(Duration.ofMillis(1));
		assertThat(this.interrupts).isOne();
	}

	private void assertReportedUrgently(Runnable change) {
		long written = this.shards.urgentChanges();
		change.run();
		assertThat(Duration.ofNanos(this.shards.statusDelayNanos(written))).isLessThan(Duration.ofMillis(1));
	}

	private List<Call> calls() {
		return this.invocations.stream().map(Invoke::call).toList();
	}

	private Invoke lastCall() {
		return this.invocations.get(this.invocations.size() - 1);
	}

	private StatusDocument status() {
		return this.shards.status("session", 1, null);
	}

	private Held reported() {
		return status().held().get(ID);
	}

}
