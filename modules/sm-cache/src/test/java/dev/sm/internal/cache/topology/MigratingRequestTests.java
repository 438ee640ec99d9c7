package dev.sm.internal.cache.topology;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

import dev.sm.cache.PoolDescription.NodeState;
import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeUnavailableException;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.storage.StepResult;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** Requests for a counter that is on its way from the first node to the second. */
class MigratingRequestTests {

	private static final long MIGRATION = 2;

	private static final Phase.View MOVING = new Phase.View(MIGRATION, true, ManualPool.ON_FIRST, ManualPool.ON_SECOND);

	private static final Phase.View MOVED = new Phase.View(MIGRATION + 1, false, ManualPool.ON_SECOND,
			ManualPool.ON_SECOND);

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private static final String KEY = "visits";

	private static final NodeCommand<Long> INCREMENT = new NodeCommand.Increment(Utf8.bytes(KEY), 1, null, null);

	/** Memory nodes cannot execute this command, so the tests supply its reply. */
	private static final NodeCommand.Resp RAW_COMMAND = new NodeCommand.Resp(
			List.of(List.of(Utf8.bytes("INCR"), Utf8.bytes(KEY))), false, List.of(Utf8.bytes(KEY)), true);

	private static final NodeCommand.Resp.Replies RAW_REPLY = new NodeCommand.Resp.Replies("node", List.of());

	private static final Fence FENCE = new Fence("orders/1", 7);

	private final ManualPool pool = new ManualPool();

	private final ManualNode oldNode = this.pool.first();

	private final ManualNode newNode = this.pool.second();

	private final Hooks hooks = new Hooks();

	private TopologyHistory topologies = new TopologyHistory(this.pool.topology(MOVING), false);

	@BeforeEach
	void storeCounter() {
		this.oldNode.put(KEY, "10");
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void oldNodeServesAKeyThatItStillHas() {
		letKeysMove();
		assertThat(send(INCREMENT)).isCompletedWithValue(11L);
		assertThat(this.oldNode.get(KEY)).isEqualTo("11");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void newNodeThatIsDownDoesNotOpenTheCircuitBreakerOfTheOldNode(boolean rawCommand) {
		letKeysMove();
		this.pool.moveHalfway(MIGRATION, KEY);
		Pool instance = this.pool.open(new TopologyHistory(withCircuitBreakers(), false), this.hooks);
		for (int i = 0; i < PoolSettingsBuilder.HEALTH.failures(); i++) {
			this.newNode.failNext(rawCommand ? MigrationCommand.Promote.class : MigrationCommand.Step.class,
					new NodeUnavailableException("down", null));
			NodeCommand<?> command = rawCommand ? RAW_COMMAND : INCREMENT;
			assertThat(instance.dispatcher()
				.async(instance.requests().request(PoolOperation.INCREMENT, Utf8.bytes(KEY), (key) -> command)))
				.isCompletedExceptionally();
		}
		assertThat(instance.describe().nodes()).allMatch((node) -> node.state() == NodeState.SERVING);
	}

	@Test
	void newNodeUsesTheCopiedValueOfAPartlyMovedKey() {
		letKeysMove();
		this.pool.moveHalfway(MIGRATION, KEY);
		assertThat(send(INCREMENT)).isCompletedWithValue(11L);
		assertThat(this.newNode.get(KEY)).isEqualTo("11");
	}

	@Test
	void errorOfTheCommandReachesTheCaller() {
		letKeysMove();
		this.oldNode.put(KEY, "not a number");
		assertFailed(send(INCREMENT), NodeCommandException.class);
	}

	@Test
	void commandWithoutAResponseIsNotSentAgain() {
		letKeysMove();
		this.oldNode.loseNextResponse(Step.class);
		CompletableFuture<Long> request = send(INCREMENT);
		this.pool.pass(TIMEOUT);
		assertFailed(request, NodeUnavailableException.class);
		assertThat(this.oldNode.get(KEY)).isEqualTo("11");
	}

	@Test
	void rejectedRequestIsRetriedWithTheCurrentTopology() {
		this.pool.enter(MOVED.migrationId(), Stage.PREP);
		this.newNode.put(KEY, "20");
		CompletableFuture<Long> request = send(INCREMENT);
		assertThat(this.hooks.mismatches).isOne();
		this.topologies.adopt(this.pool.topology(MOVED));
		this.pool.pass(TIMEOUT);
		assertThat(request).isCompletedWithValue(21L);
	}

	@Test
	void rejectedRequestBacksOffUntilItsDeadline() {
		this.pool.enter(MIGRATION, Stage.SETTLE);
		CompletableFuture<Long> request = send(INCREMENT);
		this.pool.pass(TIMEOUT.multipliedBy(2));
		assertFailed(request, TimeoutException.class);
		assertThat(this.oldNode.received(Step.class)).hasSizeBetween(10, 50);
	}

	/** Its caller has given up, and may have written a newer value since. */
	@Test
	void requestIsNotRetriedAfterItsDeadline() {
		this.pool.enter(MIGRATION, Stage.SETTLE);
		CompletableFuture<Long> request = send(INCREMENT);
		this.pool.pass(TIMEOUT);
		letKeysMove();
		this.pool.pass(TIMEOUT);
		assertFailed(request, TimeoutException.class);
		assertThat(this.oldNode.get(KEY)).isEqualTo("10");
	}

	@Test
	void cancelledRequestIsNotRetried() {
		this.pool.enter(MIGRATION, Stage.SETTLE);
		send(INCREMENT).cancel(false);
		letKeysMove();
		this.pool.pass(TIMEOUT);
		assertThat(this.oldNode.get(KEY)).isEqualTo("10");
	}

	@Test
	void rejectionAtTheDeadlineIsReportedAsTheCause() {
		this.pool.enter(MIGRATION, Stage.SETTLE);
		this.oldNode.beforeNext(Step.class, () -> this.pool.pass(TIMEOUT));
		assertFailed(send(INCREMENT), PhaseMismatchException.class);
	}

	@Test
	void redirectIsNotFollowedAfterTheDeadline() {
		this.pool.enter(MIGRATION, Stage.CLOSED);
		this.oldNode.beforeNext(Step.class, () -> this.pool.pass(TIMEOUT));
		assertFailed(send(INCREMENT), TimeoutException.class);
		assertThat(this.newNode.get(KEY)).isNull();
	}

	@Test
	void viewDoesNotDrainWhileItsRequestIsInFlight() {
		letKeysMove();
		ManualNode.DelayedCommand step = this.oldNode.delayNext(Step.class);
		send(INCREMENT);
		this.topologies.adopt(this.pool.topology(MOVED));
		assertThat(this.topologies.drained()).isFalse();
		step.deliver();
		assertThat(this.topologies.drained()).isTrue();
	}

	@Test
	void fencedReadRaisesTheEpochOnBothNodes() {
		letKeysMove();
		assertThat(send(NodeCommand.Get.of(Utf8.bytes(KEY)), FENCE)).isCompleted();
		assertThat(this.oldNode.fences()).containsExactly(FENCE);
		assertThat(this.newNode.fences()).containsExactly(FENCE);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void fencedReadRaisesTheEpochOnTheNewNodeAfterTheMigration(boolean scriptFence) {
		this.topologies = new TopologyHistory(this.pool.topology(MOVED), scriptFence);
		this.pool.enter(MOVED.migrationId(), Stage.PREP);
		assertThat(send(NodeCommand.Get.of(Utf8.bytes(KEY)), FENCE)).isCompleted();
		assertThat(this.newNode.fences()).containsExactly(FENCE);
	}

	@Test
	void scriptFenceStopsTheWriteOfAnInstanceThatHasMissedAMigration() {
		Pool behind = this.pool.open(new TopologyHistory(this.pool.topology(MOVED), true), this.hooks);
		this.pool.enter(MOVED.migrationId() + 1, Stage.RUN);
		assertThat(behind.dispatcher().async(behind.requests().set(KEY, "late"))).isNotDone();
		assertThat(this.newNode.get(KEY)).isNull();
	}

	@Test
	void rawCommandRunsOnTheOldNodeBeforeKeysMove() {
		this.pool.enter(MIGRATION, Stage.PREP);
		answerRawCommandAfterARead(this.oldNode);
		assertThat(send(RAW_COMMAND)).isCompletedWithValue(RAW_REPLY);
		assertThat(this.oldNode.received(Step.class)).map(Step::place).containsOnly(Place.SOURCE);
	}

	@Test
	void rawCommandRunsOnTheNewNodeWhileTheMigrationEnds() {
		letKeysMove();
		this.pool.moveHalfway(MIGRATION, KEY);
		this.oldNode.enter(MIGRATION, Stage.CLOSED);
		this.newNode.answerNext(Step.class, List.of(StepResult.done(RAW_REPLY)));
		assertThat(send(RAW_COMMAND)).isCompletedWithValue(RAW_REPLY);
		assertThat(this.newNode.get(KEY)).isEqualTo("10");
	}

	@Test
	void rawCommandIsNotSentIfTheDeadlinePassesWhileTheOldNodeIsAsked() {
		this.pool.enter(MIGRATION, Stage.CLOSED);
		this.oldNode.beforeNext(Step.class, () -> this.pool.pass(TIMEOUT));
		assertFailed(send(RAW_COMMAND), TimeoutException.class);
		assertThat(this.newNode.received(Step.class)).isEmpty();
	}

	@Test
	void rawCommandRunsOnTheNewNodeAfterTheLatestValueHasMoved() {
		letKeysMove();
		this.oldNode.beforeNext(Mark.class, () -> this.oldNode.put(KEY, "11"));
		this.newNode.answerNext(Step.class, List.of(StepResult.done(RAW_REPLY)));
		assertThat(send(RAW_COMMAND)).isCompletedWithValue(RAW_REPLY);
		assertThat(this.newNode.get(KEY)).isEqualTo("11");
	}

	@Test
	void rawCommandIsNotSentIfTheNewNodeRejectsItsKey() {
		letKeysMove();
		this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		assertRawCommandFailsUnsent(NodeCommandException.class);
	}

	@Test
	void rawCommandIsNotSentIfMovingItsKeyFails() {
		letKeysMove();
		this.newNode.loseNext(Promote.class);
		assertRawCommandFailsUnsent(NodeUnavailableException.class);
	}

	@Test
	void rawCommandIsNotSentIfTheDeadlinePassesWhileItsKeyMoves() {
		letKeysMove();
		this.newNode.beforeNext(Promote.class, () -> this.pool.pass(TIMEOUT));
		assertRawCommandFailsUnsent(TimeoutException.class);
	}

	@Test
	void halfMovedKeyIsUsableRightAfterAnAbort() {
		abortHalfway();
		assertThat(send(INCREMENT)).isCompletedWithValue(11L);
		assertThat(this.newNode.get(KEY)).isEqualTo("11");
		assertThat(this.oldNode.content().moved()).isEmpty();
	}

	@Test
	void rawCommandMovesItsKeyBackRightAfterAnAbort() {
		abortHalfway();
		answerRawCommandAfterARead(this.oldNode);
		assertThat(send(RAW_COMMAND)).isCompletedWithValue(RAW_REPLY);
		assertThat(this.oldNode.get(KEY)).isEqualTo("10");
		assertThat(this.newNode.content().keys()).isEmpty();
	}

	@Test
	void commandIsNotSentIfTheDeadlinePassesWhileItsKeySettles() {
		abortHalfway();
		this.newNode.beforeNext(Promote.class, () -> this.pool.pass(TIMEOUT));
		assertFailed(send(INCREMENT), TimeoutException.class);
		assertThat(this.newNode.get(KEY)).isEqualTo("10");
	}

	@Test
	void keyThatDoesNotMoveIsUsableRightAfterAnAbortWithTheScriptFence() {
		this.pool.enter(MIGRATION, Stage.SETTLE);
		Phase.View view = new Phase.View(MIGRATION, true, ManualPool.ON_FIRST, ManualPool.ON_FIRST);
		this.topologies = new TopologyHistory(this.pool.topology(view), true);
		assertThat(send(INCREMENT)).isCompletedWithValue(11L);
	}

	private static void answerRawCommandAfterARead(ManualNode node) {
		node.beforeNext(Step.class, () -> node.answerNext(Step.class, List.of(StepResult.done(RAW_REPLY))));
	}

	private void abortHalfway() {
		letKeysMove();
		this.pool.moveHalfway(MIGRATION, KEY);
		this.pool.enter(MIGRATION + 1, Stage.SETTLE);
		this.topologies
			.adopt(this.pool.topology(new Phase.View(MIGRATION + 1, true, ManualPool.ON_SECOND, ManualPool.ON_FIRST)));
		this.hooks.settling = true;
	}

	private void letKeysMove() {
		this.pool.enter(MIGRATION, Stage.RUN);
	}

	private <R> CompletableFuture<R> send(NodeCommand<R> command) {
		return send(command, null);
	}

	private <R> CompletableFuture<R> send(NodeCommand<R> command, Fence fence) {
		SimulatedTime time = this.pool.time();
		var context = new MigratingRequest.Context(ManualPool.NAME, this.topologies, this.hooks, time::after,
				time::now);
		return new MigratingRequest<>(context, Utf8.bytes(KEY), command, fence, time.now() + TIMEOUT.toNanos()).start();
	}

	private void assertRawCommandFailsUnsent(Class<? extends Throwable> rootCause) {
		assertFailed(send(RAW_COMMAND), rootCause);
		assertThat(this.oldNode.received(Step.class)).isEmpty();
		assertThat(this.newNode.received(Step.class)).isEmpty();
	}

	private static void assertFailed(CompletableFuture<?> request, Class<? extends Throwable> rootCause) {
		assertThatException().isThrownBy(() -> request.getNow(null)).withRootCauseInstanceOf(rootCause);
	}

	/** The nodes of a {@link ManualPool} have circuit breakers that never open. */
	private Topology withCircuitBreakers() {
		Topology moving = this.pool.topology(MOVING);
		List<PoolNode> nodes = moving.nodes()
			.stream()
			.map((node) -> new PoolNode(node.settings(), node.position(), node.storage(),
					new NodeBulkhead(PoolSettingsBuilder.HEALTH, TIMEOUT.toNanos(), () -> 0), List.of()))
			.toList();
		return new Topology(MIGRATION, moving.continuum(), this.pool.topology(MOVED).continuum(), nodes,
				MOVING.from().weights(), MOVING.to().weights());
	}

	private final class Hooks implements MigrationHooks {

		private final KeyMover mover = MigratingRequestTests.this.pool.mover("mover");

		private int mismatches;

		private boolean settling;

		@Override
		public void onPhaseMismatch() {
			this.mismatches++;
		}

		@Override
		public boolean isSettling(long migrationId) {
			return this.settling;
		}

		@Override
		public boolean isPassive(long migrationId) {
			return false;
		}

		@Override
		public CompletableFuture<KeyMover.Result> move(Transfer transfer, List<byte[]> keys) {
			return this.mover.move(transfer, keys);
		}

	}

}
