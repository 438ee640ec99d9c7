package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

import dev.sm.cache.MigrationMode;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.GatedStore;
import dev.sm.internal.cache.ManualNode.DelayedCommand;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.SimulatedCoordination;
import dev.sm.internal.cache.migration.ManualMigration.Instance;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.RaiseRecord;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static dev.sm.internal.cache.migration.TestPhases.BEFORE;
import static dev.sm.internal.cache.migration.TestPhases.active;
import static dev.sm.internal.cache.migration.TestPhases.passive;
import static org.assertj.core.api.Assertions.assertThat;

/** An instance that is behind the store or its nodes, or ahead of them. */
class MigrationParticipantTests {

	private static final Phase RUNNING = passive(MigrationPhase.RUN);

	private static final Phase ENDED = RUNNING.finished().swept();

	private static final Phase TO_AN_UNKNOWN_NODE = BEFORE
		.begin(ManualPool.ON_FIRST, new Layout(Map.of("n1", 1, "n3", 1)), MigrationMode.PASSIVE, false, 0)
		.at(MigrationPhase.RUN);

	private final ManualPool pool = new ManualPool();

	private final ManualMigration migration = new ManualMigration(this.pool);

	private final SimulatedCoordination store = this.migration.store();

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void instanceThatIsUpToDateConnectsWhileTheStoreIsDown() {
		Instance instance = startUnawareIn(RUNNING);
		this.store.away(true);
		assertThat(connectToNodeIn(RUNNING, instance)).isCompleted();
	}

	@Test
	void instanceThatHasMissedAPhaseCatchesUpBeforeItConnects() {
		Instance instance = startUnawareIn(BEFORE);
		this.migration.write(RUNNING);
		assertThat(connectToNodeIn(RUNNING, instance)).isCompleted();
		assertThat(instance.pool().topology().isMigrating()).isTrue();
	}

	@Test
	void instanceThatHasMissedAPhaseCannotConnectWhileTheStoreIsDown() {
		Instance instance = startUnawareIn(BEFORE);
		this.store.away(true);
		assertThat(connectToNodeIn(RUNNING, instance)).isCompletedExceptionally();
	}

	@Test
	void instanceCannotConnectUntilItsWritesFromBeforeTheMigrationHaveEnded() {
		Instance instance = this.migration.start("a");
		DelayedCommand write = this.pool.first().delayNext(NodeCommand.Put.class);
		instance.cache().set("key", "value");
		this.migration.enter(RUNNING);
		assertThat(connectToNodeIn(RUNNING, instance)).isCompletedExceptionally();
		write.deliver();
		assertThat(connectToNodeIn(RUNNING, instance)).isCompleted();
	}

	@Test
	void connectionWaitsBrieflyForAWriteFromBeforeTheMigration() {
		Instance instance = startUnawareIn(BEFORE);
		DelayedCommand write = this.pool.first().delayNext(NodeCommand.Put.class);
		instance.cache().set("key", "value");
		this.pool.time().after(Duration.ofMillis(100).toNanos(), write::deliver);
		assertThat(connectToNodeIn(RUNNING, instance)).isCompleted();
	}

	@Test
	void controllerReportsANodeThatWasFilledWithOtherWeights() {
		NodeRecord other = this.migration.recordOf(Phase.stable(BEFORE.migrationId(), ManualPool.ON_BOTH));
		this.pool.first().run(new RaiseRecord(ManualPool.NAME, other));
		assertThat(this.migration.start("a").participant().mismatches()).singleElement()
			.asString()
			.contains("node 'n1'");
	}

	@Test
	void nodeThatIsFarAheadOfEveryKnownPhaseIsNotUsed() {
		NodeRecord withoutPhase = new NodeRecord(BEFORE.migrationId() + 2, Stage.PREP, "");
		assertThat(connect(startUnawareIn(BEFORE), Optional.of(withoutPhase))).isCompletedExceptionally();
	}

	@Test
	void instanceThatLacksANodeOfTheMigrationNeitherFollowsNorConnects() {
		Instance instance = this.migration.start("a");
		this.migration.enter(TO_AN_UNKNOWN_NODE);
		assertThat(connectToNodeIn(TO_AN_UNKNOWN_NODE, instance)).isCompletedExceptionally();
		assertThat(connectToEmptyNode(instance)).isCompletedExceptionally();
		assertThat(instance.pool().topology().isMigrating()).isFalse();
	}

	@Test
	void instanceThatLacksANodeSaysSo() {
		Instance instance = this.migration.start("a");
		this.migration.enter(TO_AN_UNKNOWN_NODE);
		assertThat(instance.participant().problem()).startsWith("instance 'a' lacks the nodes [n3]");
	}

	@Test
	void allInstancesKnowWhyTheControllerCannotContinueUntilItCan() {
		Instance controller = this.migration.start("a");
		Instance follower = this.migration.start("b");
		for (int i = 0; i < 8; i++) {
			this.pool.second()
				.failNext(MigrationCommand.ScanKeys.class, new NodeUnavailableException("n2 is down", null));
		}
		this.migration.enter(active(MigrationPhase.PURGE));
		assertThat(controller.participant().problem()).isEqualTo("n2 is down");
		assertThat(follower.participant().problem()).isEqualTo("n2 is down");
		this.pool.pass(Duration.ofSeconds(5));
		assertThat(controller.participant().problem()).isNull();
		assertThat(follower.participant().problem()).isNull();
	}

	@Test
	void emptyNodeGetsItsRecordFromAnInstanceThatIsUpToDate() {
		assertThat(connectToEmptyNode(startUnawareIn(BEFORE))).isCompleted();
		assertThat(this.pool.first().record()).contains(this.migration.recordOf(BEFORE));
	}

	@Test
	void instanceThatHasMissedAPhaseCannotConnectToAnEmptyNode() {
		Instance instance = startUnawareIn(BEFORE);
		this.migration.write(RUNNING);
		assertThat(connectToEmptyNode(instance)).isCompletedExceptionally();
	}

	@Test
	void emptyNodeIsUsedWithoutTheStoreOnlyIfNoMigrationHasEnded() {
		Instance before = startUnawareIn(BEFORE);
		Instance during = startUnawareIn(RUNNING);
		Instance after = startUnawareIn(ENDED);
		this.store.away(true);
		assertThat(connectToEmptyNode(before)).isCompleted();
		assertThat(connectToEmptyNode(during)).isCompleted();
		assertThat(connectToEmptyNode(after)).isCompletedExceptionally();
	}

	@Test
	void writeSucceedsAfterTheNodesHaveLostTheirRecords() {
		CompletableFuture<?> written = startUnawareIn(RUNNING).cache().set("key", "value");
		this.migration.proceed();
		assertThat(written).isCompleted();
		assertThat(this.pool.second().get("key")).isEqualTo("value");
	}

	/** The controller may have passed its barrier without knowing of this instance. */
	@Test
	void instanceThatJoinsWithAnOutdatedPhaseConfirmsTheCurrentOne() {
		Instance instance = startUnawareIn(BEFORE);
		this.migration.write(RUNNING);
		instance.participant().began(instance.session());
		this.migration.proceed();
		Entry confirmation = this.store.get(ManualMigration.NAMES.participants() + "/a");
		assertThat(Confirmation.parse(confirmation.value()).reached(RUNNING.view())).isTrue();
	}

	@Test
	void instanceRestoresAStoreThatHasLostItsData() {
		startUnawareIn(BEFORE).participant().start();
		this.migration.enter(RUNNING);
		this.store.restore(List.of());
		this.migration.proceed();
		assertThat(this.migration.phase()).isEqualTo(RUNNING);
	}

	@Test
	void instanceRestoresAStoreThatHasGoneBackToAnEarlierPhase() {
		startUnawareIn(RUNNING).participant().start();
		this.migration.enter(passive(MigrationPhase.AWARE));
		assertThat(this.migration.phase()).isEqualTo(RUNNING);
	}

	@Test
	void restoreDoesNotOverwriteAPhaseThatWasStoredMeanwhile() {
		List<Runnable> answers = new ArrayList<>();
		CoordinationStore slowStore = new GatedStore(this.store.client(() -> true), answers::add);
		Instance instance = this.migration.startUnaware("a", slowStore, Runnable::run);
		this.store.restore(List.of());
		instance.participant().catchUp();
		this.migration.proceed();
		this.migration.write(RUNNING);
		// Only now does the instance learn that the store was empty.
		answers.get(0).run();
		this.migration.proceed();
		assertThat(this.migration.phase()).isEqualTo(RUNNING);
	}

	/** Instances may already write to the new nodes only, which no record shows. */
	@Test
	void migrationThatIsRestoredFromAClosedNodeCannotBeAborted() {
		NodeRecord closed = this.migration.recordOf(active(MigrationPhase.CLOSED));
		this.pool.first().run(new RaiseRecord(ManualPool.NAME, closed));
		startUnawareIn(BEFORE).participant().catchUp();
		this.migration.proceed();
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.CLOSED);
		assertThat(this.migration.phase().copying()).isFalse();
	}

	static Stream<Arguments> abortsAndLaterPhases() {
		return Stream.of(Arguments.of(passive(MigrationPhase.AWARE).cancel(), RUNNING),
				Arguments.of(RUNNING.reverse(), passive(MigrationPhase.CLOSED)),
				Arguments.of(RUNNING.reverse(), passive(MigrationPhase.NEW)));
	}

	@ParameterizedTest
	@MethodSource("abortsAndLaterPhases")
	void lostAbortIsNotRestoredOnceTheMigrationHasGoneTooFar(Phase abort, Phase later) {
		startUnawareIn(abort).participant().start();
		this.migration.enter(later);
		assertThat(this.migration.phase()).isEqualTo(later);
	}

	@Test
	void unreadablePhaseIsNotOverwritten() {
		String key = ManualMigration.NAMES.phase();
		Instance instance = startUnawareIn(BEFORE);
		this.store.commit(Transaction.builder().put(key, "of a later release").build());
		assertThat(connectToNodeIn(RUNNING, instance)).isCompletedExceptionally();
		assertThat(this.store.get(key).value()).isEqualTo("of a later release");
	}

	@Test
	void aConditionIsTestedOnTheEventLoopEvenIfThatIsFasterThanTheCaller() {
		Executor fastLoop = (task) -> CompletableFuture.runAsync(task, (run) -> new Thread(run, "loop").start()).join();
		try (CoordinationStore fastStore = LocalCoordinationStore.shared(UUID.randomUUID().toString())) {
			CompletableFuture<String> thread = new CompletableFuture<>();
			MigrationParticipant participant = this.migration.startUnaware("a", fastStore, fastLoop).participant();
			participant.whenPhase((phase) -> thread.complete(Thread.currentThread().getName()));
			assertThat(thread).isCompletedWithValue("loop");
		}
	}

	private Instance startUnawareIn(Phase phase) {
		this.migration.write(phase);
		return this.migration.startUnaware("a");
	}

	private CompletableFuture<Void> connectToNodeIn(Phase phase, Instance instance) {
		return connect(instance, Optional.of(this.migration.recordOf(phase)));
	}

	private CompletableFuture<Void> connectToEmptyNode(Instance instance) {
		return connect(instance, Optional.empty());
	}

	private CompletableFuture<Void> connect(Instance instance, Optional<NodeRecord> record) {
		CompletableFuture<Void> admitted = instance.participant().admit(record);
		this.migration.proceed();
		return admitted;
	}

}
