package dev.sm.internal.cache.topology;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Moves of keys, with writes, failures and other movers between their steps. */
class KeyMoverTests {

	private static final long MIGRATION = 2;

	private final ManualPool pool = new ManualPool();

	private final ManualNode oldNode = this.pool.first();

	private final ManualNode newNode = this.pool.second();

	private final KeyMover mover = this.pool.mover("mover");

	@BeforeEach
	void beginMigration() {
		this.pool.enter(MIGRATION, Stage.RUN);
		List.of("a", "b", "c").forEach((key) -> this.oldNode.put(key, "of " + key));
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void movedKeysKeepTheirValuesAndLeaveNothingBehind() {
		assertThat(move("a", "absent", "b", "c")).isCompletedWithValue(moved(3));
		assertThat(Stream.of("a", "b", "c").map(this.newNode::get)).containsExactly("of a", "of b", "of c");
		assertThat(this.oldNode.content().keys()).isEmpty();
		assertThat(this.oldNode.content().moved()).isEmpty();
		assertThat(this.newNode.content().staged()).isEmpty();
	}

	@Test
	void movingAnAbsentKeySendsNoCommandToTheNewNode() {
		assertThat(move("absent")).isCompletedWithValue(moved(0));
		assertThat(this.newNode.received(NodeCommand.class)).isEmpty();
	}

	@Test
	void keyThatIsWrittenDuringItsMoveStaysOnTheOldNode() {
		this.oldNode.beforeNext(Mark.class, () -> this.oldNode.put("b", "newer"));
		KeyMover.Result result = move("a", "b").getNow(null);
		assertThat(result.moved()).isOne();
		assertThat(result.remaining()).map(Utf8::text).containsExactly("b");
		assertThat(this.oldNode.get("b")).isEqualTo("newer");
		assertThat(this.newNode.get("b")).isNull();
		assertThat(this.newNode.content().staged()).isEmpty();
	}

	@Test
	void copyIsRemovedIfItsResponseIsLost() {
		this.newNode.loseNextResponse(MigrationCommand.Stage.class);
		assertThat(move("a")).isCompletedExceptionally();
		assertThat(this.newNode.content().staged()).isEmpty();
	}

	@Test
	void copyIsKeptIfTheResponseToItsMarkIsLost() {
		this.oldNode.loseNextResponse(Mark.class);
		assertThat(move("a")).isCompletedExceptionally();
		assertThat(move("a")).isCompletedWithValue(moved(1));
		assertThat(this.newNode.get("a")).isEqualTo("of a");
	}

	@Test
	void callersShareTheMoveOfAKey() {
		ManualNode.DelayedCommand mark = this.oldNode.delayNext(Mark.class);
		CompletableFuture<KeyMover.Result> batch = move("a", "b");
		CompletableFuture<KeyMover.Result> single = move("a");
		CompletableFuture<KeyMover.Result> overlapping = move("b", "c");
		assertThat(List.of(batch, single, overlapping)).noneMatch(CompletableFuture::isDone);
		mark.deliver();
		assertThat(Stream.of(batch, single, overlapping).map((move) -> move.getNow(null))).containsExactly(moved(2),
				moved(0), moved(1));
		assertThat(this.newNode.received(MigrationCommand.Stage.class)).flatMap(MigrationCommand.Stage::copies)
			.hasSize(3);
	}

	@Test
	void callerThatSharesAMoveLearnsWhetherItsOwnKeyHasMoved() {
		putLarge("c", KeyMover.BATCH_BYTES);
		ManualNode.DelayedCommand mark = this.oldNode.delayNext(Mark.class);
		move("a", "b", "c");
		List<CompletableFuture<KeyMover.Result>> shared = List.of(move("a"), move("b"), move("c"));
		this.oldNode.put("b", "newer");
		mark.deliver();
		assertThat(shared).map((move) -> move.getNow(null).remaining().size()).containsExactly(0, 1, 1);
	}

	@Test
	void callersShareTheFailureOfAMoveAndLaterOnesTryAgain() {
		ManualNode.DelayedCommand peek = this.oldNode.delayNext(Peek.class);
		this.newNode.loseNext(MigrationCommand.Stage.class);
		List<CompletableFuture<KeyMover.Result>> moves = List.of(move("a"), move("a"));
		peek.deliver();
		assertThat(moves).allMatch(CompletableFuture::isCompletedExceptionally);
		assertThat(move("a")).isCompletedWithValue(moved(1));
	}

	@Test
	void batchesAreBoundedByBytes() {
		Stream.of("k1", "k2", "k3", "k4", "k5").forEach((key) -> putLarge(key, KeyMover.BATCH_BYTES / 2));
		putLarge("huge", 2 * KeyMover.BATCH_BYTES);
		assertThat(move("k1", "k2", "k3", "huge", "k4", "k5")).isCompletedWithValue(moved(6));
		assertThat(this.newNode.received(MigrationCommand.Stage.class)).map((stage) -> stage.copies().size())
			.containsExactly(2, 1, 1, 2);
	}

	@Test
	void largeValuesMoveOneAtATimeAndSmallOnesDoNotWaitForThem() {
		Stream.of("a", "b").forEach((key) -> putLarge(key, KeyMover.SMALL_BYTES + 1));
		ManualNode.DelayedCommand stage = this.newNode.delayNext(MigrationCommand.Stage.class);
		move("a");
		CompletableFuture<KeyMover.Result> second = move("b");
		assertThat(move("c")).isCompletedWithValue(moved(1));
		assertThat(second).isNotDone();
		stage.deliver();
		assertThat(second).isCompletedWithValue(moved(1));
	}

	@Test
	void largeValueDoesNotWaitForAFrozenNodeThatItDoesNotNeed() {
		Stream.of("a", "b").forEach((key) -> putLarge(key, KeyMover.SMALL_BYTES + 1));
		try (ManualPool others = new ManualPool()) {
			others.enter(MIGRATION, Stage.RUN);
			Transfer usual = this.pool.transfer(MIGRATION);
			others.second().delayNext(MigrationCommand.Stage.class);
			assertThat(this.mover.move(new Transfer(usual.guard(), usual.source(), others.transfer(MIGRATION).target()),
					List.of(Utf8.bytes("a"))))
				.isNotDone();
			assertThat(move("b")).isCompletedWithValue(moved(1));
		}
	}

	@Test
	void stringThatANodeCanReadWithinTheTimeoutMoves() {
		putLarge("a", 2_500_000);
		KeyMover hasty = new KeyMover("hasty", Duration.ofMillis(20), this.pool.time()::after);
		assertThat(this.pool.move(hasty, MIGRATION, "a")).isCompletedWithValue(moved(1));
	}

	@Test
	void valueThatIsTooLargeForTheTimeoutIsRejectedAloneAndUnread() {
		putLarge("b", 2_500_001);
		KeyMover hasty = new KeyMover("hasty", Duration.ofMillis(20), this.pool.time()::after);
		KeyMover.Result result = this.pool.move(hasty, MIGRATION, "a", "b", "c").getNow(null);
		assertThat(result.reason()).isEqualTo("a value is too large to move within the pool's timeout of 20ms"
				+ " (it counts as more than 2 MB). Delete or split it, or raise the pool's 'timeout'");
		assertThat(this.oldNode.content().keys()).map(Utf8::text).containsExactly("b");
		assertThat(this.oldNode.received(Peek.class)).allMatch((peek) -> peek.maxBytes() <= 2_500_000);
	}

	@Test
	void valueThatHasOutgrownTheLimitStillMovesBack() {
		putLarge("a", 2_500_001);
		KeyMover hasty = new KeyMover("hasty", Duration.ofMillis(20), this.pool.time()::after);
		hasty.onAbort(MIGRATION);
		assertThat(this.pool.move(hasty, MIGRATION, "a")).isCompletedWithValue(moved(1));
	}

	@Test
	void hugeValueWhoseMoveTimesOutTwiceIsRejectedForAWhile() {
		putLarge("a", KeyMover.BATCH_BYTES + 1);
		timeOutNextCopy();
		assertThat(move("a")).isCompletedExceptionally();
		timeOutNextCopy();
		assertThat(move("a", "b").getNow(null).reason()).contains("too large to move", "did not respond in time");
		assertThat(this.newNode.get("b")).isEqualTo("of b");
		assertThat(move("a").getNow(null).reason()).contains("too large to move");
		this.pool.pass(KeyMover.PAUSE_AFTER_TIMEOUT);
		assertThat(move("a")).isCompletedWithValue(moved(1));
	}

	@Test
	void pauseOfANodeIsNotBlamedOnTheValue() {
		putLarge("a", KeyMover.BATCH_BYTES + 1);
		timeOutNextCopy();
		assertThat(move("a")).isCompletedExceptionally();
		timeOutNext(NodeCommand.class);
		assertThat(move("a")).isCompletedExceptionally();
		assertThat(move("a")).isCompletedWithValue(moved(1));
	}

	@Test
	void failureOfANodeIsNotBlamedOnTheValue() {
		putLarge("a", KeyMover.BATCH_BYTES);
		timeOutNextCopy();
		assertThat(move("a")).isCompletedExceptionally();
		putLarge("a", KeyMover.BATCH_BYTES + 1);
		this.newNode.loseNext(MigrationCommand.Stage.class);
		assertThat(move("a")).isCompletedExceptionally();
		assertThat(move("a")).isCompletedWithValue(moved(1));
	}

	@Test
	void keyStaysOnTheOldNodeIfItsCopyIsLost() {
		this.newNode.loseNext(MigrationCommand.Stage.class);
		assertThat(move("a")).failsWithin(Duration.ZERO)
			.withThrowableThat()
			.withCauseInstanceOf(NodeUnavailableException.class);
		assertThat(this.oldNode.get("a")).isEqualTo("of a");
	}

	@Test
	void moveThatACrashedMoverLeftUnfinishedIsCompleted() {
		this.pool.moveHalfway(MIGRATION, "a");
		assertThat(move("a")).isCompletedWithValue(moved(1));
		assertThat(this.newNode.get("a")).isEqualTo("of a");
	}

	@Test
	void lateCopyOfOneMoverDoesNotReplaceTheNewerCopyOfAnother() {
		ManualNode.DelayedCommand lateCopy = this.newNode.delayNext(MigrationCommand.Stage.class);
		move("a");
		this.oldNode.put("a", "newer");
		this.newNode.beforeNext(Promote.class, lateCopy::deliver);
		this.pool.move(this.pool.mover("another"), MIGRATION, "a");
		assertThat(this.newNode.get("a")).isEqualTo("newer");
	}

	@Test
	void valueThatTheNewNodeRejectsDoesNotBlockTheRestOfItsBatch() {
		// The node rejects the whole batch, and then its first key alone.
		this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		assertThat(move("a", "b", "c")).isCompletedWithValue(new KeyMover.Result(2, List.of(), "too large"));
		assertThat(this.oldNode.content().keys()).map(Utf8::text).containsExactly("a");
	}

	private CompletableFuture<KeyMover.Result> move(String... keys) {
		return this.pool.move(this.mover, MIGRATION, keys);
	}

	private void putLarge(String key, int bytes) {
		this.oldNode.put(key, "x".repeat(bytes));
	}

	private void timeOutNextCopy() {
		timeOutNext(MigrationCommand.Stage.class);
	}

	private void timeOutNext(Class<?> command) {
		this.newNode.beforeNext(command, () -> {
			this.pool.pass(this.pool.configured().settings().timeout());
			throw new NodeUnavailableException("node 'n2' did not respond in time", null);
		});
	}

	private static KeyMover.Result moved(int keys) {
		return new KeyMover.Result(keys, List.of(), null);
	}

}
