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

	private final KeyMover mover = new KeyMover(ManualPool.NAME, "mover");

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
		assertThat(result.changed()).map(Utf8::text).containsExactly("b");
		assertThat(this.oldNode.get("b")).isEqualTo("newer");
		assertThat(this.newNode.get("b")).isNull();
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
		this.pool.move(new KeyMover(ManualPool.NAME, "another"), MIGRATION, "a");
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

	private static KeyMover.Result moved(int keys) {
		return new KeyMover.Result(keys, List.of(), null);
	}

}
