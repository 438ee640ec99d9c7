package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.ShardedTemplate;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualNode.DelayedCommand;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.migration.ManualMigration.Instance;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.CloseConnections;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.RaiseRecord;
import dev.sm.storage.MigrationCommand.Unmark;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;

import static dev.sm.internal.cache.migration.TestPhases.BEFORE;
import static dev.sm.internal.cache.migration.TestPhases.active;
import static dev.sm.internal.cache.migration.TestPhases.automatic;
import static dev.sm.internal.cache.migration.TestPhases.passive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Whole migrations of two instances, from the first node to the second. A test stops a
 * migration at a certain point by delaying a command.
 */
class MigrationTests {

	private static final List<String> KEYS = List.of("kept", "written", "deleted", "created");

	private static final Map<String, String> INITIAL = Map.of("kept", "old", "written", "old", "deleted", "old");

	private static final Map<String, String> CHANGED = Map.of("kept", "old", "written", "new", "created", "new");

	private final ManualPool pool = new ManualPool();

	private final ManualNode oldNode = this.pool.first();

	private final ManualNode newNode = this.pool.second();

	private final ManualMigration migration = new ManualMigration(this.pool);

	private final Instance controller = this.migration.start("controller");

	private final Instance follower = this.migration.start("follower");

	@BeforeEach
	void fill() {
		INITIAL.forEach(this.oldNode::put);
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@ParameterizedTest
	@EnumSource
	void noWriteIsLostAndNoDeletedKeyComesBackAtAnyStepOfAMove(MoveStep step) {
		DelayedCommand delayed = migrateUntil(step);
		changeKeys();
		assertReads(this.controller, CHANGED);
		deliver(delayed);
		assertEndedOn(ManualPool.ON_SECOND, CHANGED);
	}

	@ParameterizedTest
	@EnumSource
	void abortAndRestartAtAnyStepOfAMoveLoseNothing(MoveStep step) {
		DelayedCommand delayed = migrateUntil(step);
		changeKeys();
		this.migration.crash(this.controller);
		this.migration.write(this.migration.phase().reverse());
		Instance restarted = this.migration.start("restarted");
		deliver(delayed);
		assertEndedOn(ManualPool.ON_FIRST, CHANGED);
		assertReads(restarted, CHANGED);
	}

	@ParameterizedTest
	@EnumSource
	void keysAreUsableWhileTheControllerLooksForUnfinishedMovesAfterAnAbort(MoveStep step) {
		DelayedCommand delayed = migrateUntil(step);
		DelayedCommand scan = this.oldNode.delayNext(MigrationCommand.ScanKeys.class);
		this.migration.enter(this.migration.phase().reverse());
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.SETTLE);
		assertThat(new DefaultShardedTemplate(this.follower.pool()).scan("")).containsAll(INITIAL.keySet());
		assertReads(this.follower, INITIAL);
		changeKeys();
		delayed.deliver();
		assertReads(this.controller, CHANGED);
		deliver(scan);
		assertEndedOn(ManualPool.ON_FIRST, CHANGED);
	}

	@Test
	void keysAreUsableAfterAnAbortWhileTheControllerIsPaused() {
		migrateUntil(MoveStep.PROMOTE);
		this.controller.participant().stop();
		this.migration.enter(this.migration.phase().reverse());
		var read = this.follower.cache().multiGet(KEYS, String.class);
		this.migration.proceed();
		assertThat(read).isCompletedWithValue(INITIAL);
	}

	@ParameterizedTest
	@EnumSource
	void successorOfACrashedControllerCompletesTheMigration(MoveStep step) {
		DelayedCommand delayed = migrateUntil(step);
		this.migration.crash(this.controller);
		this.migration.proceed();
		changeKeys();
		deliver(delayed);
		assertEndedOn(ManualPool.ON_SECOND, CHANGED);
	}

	@Test
	void abortBeforeKeysMoveLeavesThemOnTheOldNode() {
		DelayedCommand delayed = this.oldNode.delayNext(CloseConnections.class);
		migrate();
		changeKeys();
		this.migration.enter(this.migration.phase().cancel());
		deliver(delayed);
		assertEndedOn(ManualPool.ON_FIRST, CHANGED);
	}

	@Test
	void outdatedValueOnTheNewNodeDoesNotBecomeVisible() {
		this.newNode.put("created", "outdated");
		migrate();
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void keysThatStayOnTheirNodeSurviveTheCleanUp() {
		Map<String, String> values = Map.of(this.pool.keyOn("n1"), "stays", this.pool.keyOn("n2"), "moves");
		values.forEach(this.oldNode::put);
		this.migration.enter(BEFORE.begin(ManualPool.ON_FIRST, ManualPool.ON_BOTH, MigrationMode.ACTIVE, true, 0));
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.STABLE);
		assertThat(this.follower.cache().multiGet(values.keySet(), String.class)).isCompletedWithValue(values);
	}

	@Test
	void keysOfAPoolWithALongerPrefixAreLeftAlone() {
		PoolSettings nested = TestPools.memory(2, (settings) -> settings.keyPrefix("eu:"));
		this.oldNode.run(new RaiseRecord(PoolNames.onNodes(nested), NodeRecords.of(nested, "n1", BEFORE)));
		this.oldNode.put("eu:key", "value");
		migrate();
		assertThat(this.oldNode.content().keys()).map(Utf8::text).containsExactly("eu:key");
	}

	@Test
	void scanLooksForMarksOnlyOnTheOldNodeUnlessTheMigrationIsAborted() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		int before = this.newNode.received(MigrationCommand.ScanKeys.class).size();
		assertThat(new DefaultShardedTemplate(this.follower.pool()).scan("")).containsAll(INITIAL.keySet());
		assertThat(this.newNode.received(MigrationCommand.ScanKeys.class)).hasSize(before);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void lastStepSaysWhetherTheMigrationWasAborted(boolean aborted) {
		this.migration.enter(passive(MigrationPhase.PURGE));
		this.migration.enter(aborted ? this.migration.phase().reverse() : passive(MigrationPhase.CLOSED));
		assertThat(this.migration.steps()).contains("RUN false").endsWith("STABLE " + aborted);
	}

	@Test
	void passiveMigrationKeepsOnlyTheKeysThatAreUsed() {
		this.oldNode.put("unused", "old");
		this.migration.enter(passive(MigrationPhase.PURGE));
		assertReads(this.follower, INITIAL);
		this.migration.proceed();
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void writeJustBeforeTheEndOfAPassiveMigrationIsKept() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		DelayedCommand slow = this.oldNode.delayNext(Peek.class);
		CompletableFuture<?> written = this.follower.cache().set("written", "new");
		this.migration.write(passive(MigrationPhase.CLOSED));
		this.pool.pass(Duration.ofMillis(100));
		deliver(slow);
		assertThat(written).isCompleted();
		assertEndedOn(ManualPool.ON_SECOND, Map.of("written", "new"));
	}

	@Test
	void oldNodeServesAKeyWhoseMoveIsSlowInAPassiveMigration() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		DelayedCommand slow = this.oldNode.delayNext(MigrationCommand.Mark.class);
		CompletableFuture<?> written = this.follower.cache().set("written", "new");
		this.pool.pass(this.pool.configured().settings().timeout().dividedBy(2));
		assertThat(written).isCompleted();
		deliver(slow);
		assertThat(this.newNode.get("written")).isEqualTo("new");
	}

	@Test
	void slowKeyDoesNotKeepOthersFromMovingInAPassiveMigration() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		DelayedCommand slow = this.oldNode.delayNext(Peek.class);
		this.follower.cache().get("kept", String.class);
		this.follower.cache().get("written", String.class);
		this.migration.proceed();
		assertThat(this.newNode.get("written")).isEqualTo("old");
		deliver(slow);
		assertThat(this.newNode.get("kept")).isEqualTo("old");
	}

	@Test
	void usedKeyThatCannotMoveIsTheProblemOfAPassiveMigrationUntilItEnds() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		assertThat(this.follower.cache().get("kept", String.class)).isCompletedWithValue("old");
		this.migration.proceed();
		assertThat(this.controller.participant().problem())
			.isEqualTo("keys cannot move from node 'n1' to node 'n2': too large");
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertThat(this.controller.participant().problem()).isNull();
	}

	@Test
	void halfMovedKeyOfAPassiveMigrationIsKept() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		this.pool.moveHalfway(this.migration.phase().migrationId(), "written");
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertEndedOn(ManualPool.ON_SECOND, Map.of("written", "old"));
	}

	@Test
	void lateMoveOfAPassiveMigrationDoesNotOverwriteANewerValue() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		DelayedCommand promotion = this.newNode.delayNext(Promote.class);
		this.follower.cache().get("written", String.class);
		this.migration.proceed();
		this.newNode.delayNext(MigrationCommand.Drain.class);
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.NEW);
		this.controller.cache().set("written", "new");
		promotion.deliver();
		assertReads(this.controller, Map.of("written", "new"));
	}

	@Test
	void halfMovedKeySurvivesTwoAbortsInARow() {
		DelayedCommand delayed = migrateUntil(MoveStep.PROMOTE);
		this.migration.enter(this.migration.phase().reverse().reverse());
		deliver(delayed);
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void migrationThatFollowsAnEarlyAbortMovesTheKeys() {
		this.migration.enter(active(MigrationPhase.PURGE).cancel());
		Phase stable = this.migration.phase();
		this.migration.enter(stable.begin(ManualPool.ON_FIRST, ManualPool.ON_SECOND, MigrationMode.ACTIVE, true, 0));
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void controllerThatLosesItsSessionStopsCopying() {
		DelayedCommand delayed = migrateUntil(MoveStep.MARK);
		changeKeys();
		this.controller.participant().ended();
		deliver(delayed);
		assertThat(this.oldNode.get("written")).isEqualTo("new");
	}

	/** The store fails while the instances confirm, or while the controller advances. */
	@ParameterizedTest
	@ValueSource(classes = { MigrationCommand.Drain.class, CloseConnections.class })
	void migrationGoesOnAfterAnOutageOfTheStore(Class<?> lastCommand) {
		this.oldNode.beforeNext(lastCommand, () -> this.migration.store().away(true));
		migrate();
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.AWARE);
		this.migration.store().away(false);
		this.migration.proceed();
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void leftoversAreRemovedIfTheControllerCrashesWhileItWritesTheLastRecords() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		this.newNode.beforeNext(RaiseRecord.class, () -> this.migration.crash(this.controller));
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertEndedOn(ManualPool.ON_SECOND, Map.of());
	}

	@Test
	void instanceThatStillAsksTheOldNodeSeesTheWritesOfThoseThatHaveSwitched() {
		this.migration.enter(passive(MigrationPhase.PURGE));
		Instance behind = this.migration.startUnaware("behind");
		this.newNode.delayNext(MigrationCommand.Drain.class);
		this.migration.enter(passive(MigrationPhase.CLOSED));
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.NEW);
		changeKeys();
		assertReads(behind, Map.of("written", "new", "created", "new"));
	}

	@Test
	void keysDoNotMoveWhileAnEarlierWriteIsInFlight() {
		DelayedCommand write = this.oldNode.delayNext(NodeCommand.Put.class);
		this.follower.cache().set("written", "old");
		assertMigrationWaitsFor(write);
	}

	@Test
	void keysDoNotMoveWhileAnEarlierWriteOfSeveralKeysIsInFlight() {
		DelayedCommand write = this.oldNode.delayNext(NodeCommand.Put.class);
		this.follower.cache().multiSet(INITIAL, null);
		assertMigrationWaitsFor(write);
	}

	@Test
	void keysDoNotMoveWhileTheWriteOfACallerThatHasGivenUpIsInFlight() {
		DelayedCommand write = this.oldNode.delayNext(NodeCommand.Put.class);
		ShardedTemplate template = new DefaultShardedTemplate(this.follower.pool());
		Thread.currentThread().interrupt();
		try {
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> template.set("written", "old"));
		}
		finally {
			Thread.interrupted();
		}
		assertMigrationWaitsFor(write);
	}

	@Test
	void keysDoNotMoveUntilTheNodesHaveExecutedAllEarlierCommands() {
		// The first drain of each instance fails, and one of the retries is slow.
		this.oldNode.loseNext(MigrationCommand.Drain.class);
		this.oldNode.loseNext(MigrationCommand.Drain.class);
		assertMigrationWaitsFor(this.oldNode.delayNext(MigrationCommand.Drain.class));
	}

	@Test
	void unreadableConfirmationDoesNotCount() {
		String key = ManualMigration.NAMES.participants() + "/other";
		this.migration.store().commit(Transaction.builder().put(key, "unreadable").build());
		migrate();
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.AWARE);
	}

	@Test
	void connectionsOfAPausedInstanceAreClosedBeforeKeysMove() {
		this.follower.participant().stop();
		this.oldNode.delayNext(CloseConnections.class);
		migrate();
		this.pool.pass(ManualMigration.CONFIRMATION_TIMEOUT);
		String prefix = ManualMigration.NAMES.connections();
		CloseConnections expected = new CloseConnections(prefix, Set.of(prefix + "controller"));
		assertThat(this.oldNode.received(CloseConnections.class)).containsExactly(expected);
		assertThat(this.newNode.received(CloseConnections.class)).containsExactly(expected);
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.AWARE);
	}

	@Test
	void migrationDoesNotEndOnCopyingThatHasFailed() {
		this.newNode.loseNext(MigrationCommand.Stage.class);
		migrate();
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	@Test
	void lostReportThatNoKeyIsLeftIsRepeated() {
		String key = ManualMigration.NAMES.progress();
		this.migration.enter(active(MigrationPhase.PURGE));
		this.migration.store().commit(Transaction.builder().delete(key).build());
		this.pool.pass(Duration.ofSeconds(10));
		assertThat(this.follower.participant().known().progress().clean()).isTrue();
	}

	@Test
	void newNodeLearnsTheHighestEpochOfEachShard() {
		Fence current = new Fence("orders/1", 8);
		this.oldNode.run(new NodeCommand.RaiseFence(current));
		this.newNode.run(new NodeCommand.RaiseFence(new Fence("orders/1", 7)));
		migrate();
		assertThat(this.newNode.fences()).containsExactly(current);
	}

	@Test
	void oldNodeLearnsTheEpochsOfTheNewOneAfterAnAbort() {
		Fence fence = new Fence("orders/1", 8);
		this.migration.enter(active(MigrationPhase.PURGE));
		this.newNode.run(new NodeCommand.RaiseFence(fence));
		this.migration.enter(this.migration.phase().reverse());
		assertThat(this.oldNode.fences()).containsExactly(fence);
	}

	@Test
	void storeFromABackupDoesNotMakeTheControllerPurgeMovedKeys() {
		migrate();
		this.migration.crash(this.controller);
		this.migration.crash(this.follower);
		this.migration.write(automatic(MigrationPhase.PURGE));
		assertReads(this.migration.start("restarted"), INITIAL);
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.STABLE);
	}

	private void migrate() {
		this.migration.enter(automatic(MigrationPhase.PURGE));
	}

	private DelayedCommand migrateUntil(MoveStep step) {
		DelayedCommand delayed = switch (step) {
			case PEEK -> this.oldNode.delayNext(Peek.class);
			case STAGE -> this.newNode.delayNext(MigrationCommand.Stage.class);
			case MARK -> this.oldNode.delayNext(Mark.class);
			case PROMOTE -> this.newNode.delayNext(Promote.class);
			case UNMARK -> this.oldNode.delayNext(Unmark.class);
		};
		migrate();
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.RUN);
		return delayed;
	}

	private void deliver(DelayedCommand command) {
		command.deliver();
		// After a slow batch, the copying first pauses for as long as that batch took.
		this.pool.pass(Duration.ofSeconds(3));
	}

	private void changeKeys() {
		assertThat(this.follower.cache().set("written", "new")).isCompleted();
		assertThat(this.follower.cache().set("created", "new")).isCompleted();
		assertThat(this.follower.cache().delete("deleted")).isCompleted();
	}

	private void assertMigrationWaitsFor(DelayedCommand command) {
		migrate();
		assertThat(this.migration.phase().step()).isEqualTo(MigrationPhase.AWARE);
		deliver(command);
		assertEndedOn(ManualPool.ON_SECOND, INITIAL);
	}

	/** Asserts that the pool is stable, and that its nodes hold only these values. */
	private void assertEndedOn(Layout layout, Map<String, String> values) {
		Phase phase = this.migration.phase();
		assertThat(phase).isEqualTo(Phase.stable(phase.migrationId(), layout));
		assertReads(this.follower, values);
		List<KeyspacePage> contents = List.of(this.oldNode.content(), this.newNode.content());
		assertThat(contents).flatMap(KeyspacePage::keys).hasSize(values.size());
		assertThat(contents).flatMap(KeyspacePage::moved).isEmpty();
		assertThat(contents).flatMap(KeyspacePage::staged).isEmpty();
	}

	private static void assertReads(Instance instance, Map<String, String> values) {
		assertThat(instance.cache().multiGet(KEYS, String.class)).isCompletedWithValue(values);
	}

	enum MoveStep {

		PEEK, STAGE, MARK, PROMOTE, UNMARK

	}

}
