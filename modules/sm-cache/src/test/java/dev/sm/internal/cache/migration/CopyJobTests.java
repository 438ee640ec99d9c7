package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.cache.ManualNode;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Mark;
import dev.sm.storage.MigrationCommand.Peek;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.MigrationCommand.ScanKeys;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.ScanPage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** Which keys the controller moves, and when it reports that none is left. */
class CopyJobTests {

	private static final long MIGRATION = 2;

	private static final Duration A_WHILE = Duration.ofSeconds(1);

	private static final int PAGE_SIZE = 4 * CopyRateLimiter.MAX_BATCH;

	private final ManualPool pool = new ManualPool();

	private final ManualNode oldNode = this.pool.first();

	private final ManualNode newNode = this.pool.second();

	private final List<CopyProgress> reports = new ArrayList<>();

	private final CopyJob job = job(ManualPool.ON_FIRST, ManualPool.ON_SECOND, null);

	@BeforeEach
	void beginMigration() {
		this.pool.enter(MIGRATION, Stage.RUN);
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void onlyKeysWithANewNodeAreCountedAndMoved() {
		String staying = this.pool.keyOn("n1");
		String moving = this.pool.keyOn("n2");
		store(staying, moving);
		runToTheEnd(job(ManualPool.ON_FIRST, ManualPool.ON_BOTH, null));
		assertThat(keysOn(this.oldNode)).containsExactly(staying);
		assertThat(keysOn(this.newNode)).containsExactly(moving);
		assertThat(this.reports).startsWith(unfinished(0, 1L)).endsWith(new CopyProgress(MIGRATION, 1, 0L, true, null));
	}

	@Test
	void leaseMovesOnlyWithItsKey() {
		String staying = ReservedKeys.LEASE + this.pool.keyOn("n1");
		String moving = ReservedKeys.LEASE + this.pool.keyOn("n2");
		store(staying, moving);
		runToTheEnd(job(ManualPool.ON_FIRST, ManualPool.ON_BOTH, null));
		assertThat(keysOn(this.newNode)).containsOnly(moving);
	}

	@Test
	void staleCopyOnTheWrongNodeDoesNotOverwriteTheCurrentValue() {
		String key = this.pool.keyOn("n2");
		this.oldNode.put(key, "leftover");
		this.newNode.put(key, "current");
		runToTheEnd(job(ManualPool.ON_BOTH, ManualPool.ON_SECOND, null));
		assertThat(this.newNode.get(key)).isEqualTo("current");
	}

	@Test
	void keyThatACrashedInstanceLeftHalfMovedIsMoved() {
		store("a");
		this.pool.moveHalfway(MIGRATION, "a");
		runToTheEnd(this.job);
		assertThat(keysOn(this.newNode)).containsExactly("a");
	}

	/** A scan can miss a key that another instance marks at that moment. */
	@Test
	void copyingEndsOnlyAfterTwoEmptyPassesInARow() {
		store("a", "b");
		// The first scan only counts the keys.
		nextScanFinds("a", "b");
		nextScanFinds();
		nextScanFinds("a");
		nextScanFinds();
		runToTheEnd(this.job);
		assertThat(keysOn(this.newNode)).containsExactly("a", "b");
		assertThat(this.reports).filteredOn(CopyProgress::clean).map(CopyProgress::moved).containsExactly(2L);
	}

	@Test
	void keysBeyondTheFirstPageOfAScanAreCountedAndMoved() {
		storeMany(PAGE_SIZE + 1);
		runToTheEnd(this.job);
		assertThat(this.reports).startsWith(unfinished(0, PAGE_SIZE + 1L));
		assertThat(keysOn(this.oldNode)).isEmpty();
	}

	@Test
	void keyThatKeepsChangingIsRetriedWithBackoffWithoutAnotherScan() {
		store("a");
		List<Long> times = new ArrayList<>();
		Set<Integer> scansSoFar = new HashSet<>();
		for (String value : List.of("first", "second", "last")) {
			this.oldNode.beforeNext(Mark.class, () -> {
				this.oldNode.put("a", value);
				times.add(this.pool.time().now());
				scansSoFar.add(this.oldNode.received(ScanKeys.class).size());
			});
		}
		runToTheEnd(this.job);
		assertThat(this.newNode.get("a")).isEqualTo("last");
		assertThat(scansSoFar).hasSize(1);
		assertThat(times.get(2) - times.get(1)).isGreaterThan(times.get(1) - times.get(0));
	}

	@Test
	void rejectedKeyIsReportedAndRetriedAfterABackoff() {
		store("a");
		this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		CompletableFuture<Void> copied = this.job.run();
		this.pool.pass(Duration.ZERO);
		assertThat(this.reports).endsWith(
				new CopyProgress(MIGRATION, 0, 1L, false, "keys cannot move from node 'n1' to node 'n2': too large"));
		this.pool.pass(A_WHILE.multipliedBy(2));
		assertThat(copied).isCompleted();
		assertThat(keysOn(this.newNode)).containsExactly("a");
	}

	@Test
	void jobBacksOffAndKeepsReportingTheProblemWhileANodeRejectsKeys() {
		store("a");
		for (int i = 0; i < 6; i++) {
			this.newNode.failNext(MigrationCommand.Stage.class, new NodeCommandException("too large", null));
		}
		CompletableFuture<Void> copied = this.job.run();
		this.pool.pass(Duration.ofSeconds(60));
		// after 0, 1, 3, 7, 15 and 31 seconds
		assertThat(this.newNode.received(MigrationCommand.Stage.class)).hasSize(6);
		assertThat(this.reports.subList(1, this.reports.size())).allMatch((report) -> report.problem() != null);
		this.pool.pass(Duration.ofSeconds(2));
		assertThat(copied).isCompleted();
		assertThat(this.reports).endsWith(new CopyProgress(MIGRATION, 1, 0L, true, null));
	}

	@Test
	void copyingFailsIfANodeDoesNotRespond() {
		store("a");
		this.newNode.loseNext(Promote.class);
		assertThat(this.job.run()).isCompletedExceptionally();
		assertThat(this.reports).noneMatch(CopyProgress::clean);
	}

	@Test
	void jobThatIsStoppedDuringAScanMovesNothing() {
		store("a");
		nextScanFinds("a");
		this.oldNode.beforeNext(ScanKeys.class, this.job::stop);
		assertStops();
		assertThat(keysOn(this.newNode)).isEmpty();
	}

	@Test
	void jobThatIsStoppedDuringABatchStartsNoFurtherBatch() {
		storeMany(CopyRateLimiter.MAX_BATCH + 1);
		this.oldNode.beforeNext(Peek.class, this.job::stop);
		assertStops();
		assertThat(keysOn(this.oldNode)).hasSize(1);
	}

	@Test
	void atMostTwoBatchesAreInFlightToASlowNode() {
		storeMany(PAGE_SIZE);
		this.oldNode.delayNext(Peek.class);
		this.oldNode.delayNext(Peek.class);
		assertThat(this.job.run()).isNotDone();
		assertThat(this.oldNode.received(Peek.class)).hasSize(2);
	}

	@Test
	void batchesShrinkAfterASlowResponse() {
		storeMany(2 * CopyRateLimiter.MAX_BATCH);
		this.oldNode.beforeNext(Peek.class, () -> this.pool.pass(Duration.ofMillis(100)));
		runToTheEnd(this.job);
		assertThat(this.oldNode.received(Peek.class)).map((batch) -> batch.keys().size())
			.startsWith(CopyRateLimiter.MAX_BATCH, CopyRateLimiter.MAX_BATCH / 2);
	}

	@Test
	void keysMoveAtTheConfiguredRate() {
		int keysPerSecond = CopyRateLimiter.MIN_BATCH;
		storeMany(3 * keysPerSecond);
		job(ManualPool.ON_FIRST, ManualPool.ON_SECOND, keysPerSecond).run();
		this.pool.pass(Duration.ofSeconds(2).minusMillis(1));
		assertThat(this.reports).endsWith(unfinished(2 * keysPerSecond, (long) keysPerSecond));
	}

	private CopyJob job(Layout from, Layout to, Integer rate) {
		SimulatedTime time = this.pool.time();
		KeyspaceScan scan = new KeyspaceScan(ManualPool.NAME, new byte[0], PAGE_SIZE, 0, time::after);
		MigrationSupport support = new MigrationSupport(ManualPool.NAME, this.pool.mover("controller"), scan, rate,
				Runnable::run, time::after, time::now);
		return new CopyJob(this.pool.topology(new Phase.View(MIGRATION, true, from, to)), support, this.reports::add);
	}

	private void runToTheEnd(CopyJob job) {
		CompletableFuture<Void> copied = job.run();
		this.pool.pass(A_WHILE);
		assertThat(copied).isCompleted();
	}

	private void assertStops() {
		CompletableFuture<Void> copied = this.job.run();
		this.pool.pass(A_WHILE);
		assertThatException().isThrownBy(() -> copied.getNow(null)).havingRootCause().withMessage("stopped");
		assertThat(this.reports).noneMatch(CopyProgress::clean);
	}

	private void store(String... keys) {
		Stream.of(keys).forEach((key) -> this.oldNode.put(key, "value"));
	}

	private void storeMany(int count) {
		IntStream.range(0, count).forEach((i) -> store("key-" + i));
	}

	private void nextScanFinds(String... keys) {
		List<byte[]> found = Stream.of(keys).map(Utf8::bytes).toList();
		this.oldNode.answerNext(ScanKeys.class, new KeyspacePage(ScanPage.END, found, List.of(), List.of()));
	}

	private static List<String> keysOn(ManualNode node) {
		return node.content().keys().stream().map(Utf8::text).sorted().toList();
	}

	private static CopyProgress unfinished(int moved, Long remaining) {
		return new CopyProgress(MIGRATION, moved, remaining, false, null);
	}

}
