package dev.sm.testkit;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

import dev.sm.storage.Fence;
import dev.sm.storage.FencePage;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyMove;
import dev.sm.storage.KeyValue;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeRecord.Stage;
import dev.sm.storage.NodeSize;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.PhaseMismatchException;
import dev.sm.storage.ScanPage;
import dev.sm.storage.SourceKeyState;
import dev.sm.storage.StepResult;
import dev.sm.storage.ValueWithTtl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests of the commands that move keys between cache nodes, which every kind of node must
 * pass. Extend this class to test your own.
 * <p>
 * <b>Unstable:</b> any release may change this type, like all of {@code dev.sm.storage}.
 */
public abstract class NodeMigrationContractTests {

	private static final Guard GUARD = new Guard("p", 7);

	private NodeStorage node;

	/**
	 * Makes a node that is reachable and empty.
	 * @return the node
	 */
	protected abstract NodeStorage createNode();

	/**
	 * Lets time go by for the node, where it does not do so by itself.
	 * @param time how much
	 */
	protected void elapse(Duration time) {
	}

	@BeforeEach
	void openNode() {
		this.node = createNode();
	}

	@AfterEach
	void closeNode() {
		this.node.close();
	}

	@Test
	void newNodeHasNoRecord() {
		assertThat(run(new MigrationCommand.ReadRecord("p"))).isEmpty();
	}

	@Test
	void recordIsOfOnePool() {
		record(7, Stage.RUN);
		assertThat(run(new MigrationCommand.ReadRecord("p"))).contains(new NodeRecord(7, Stage.RUN, "f"));
		assertThat(run(new MigrationCommand.ReadRecord("q"))).isEmpty();
		NodeRecord large = new NodeRecord(1, Stage.PREP, "f".repeat(10_000));
		run(new MigrationCommand.RaiseRecord("q", large));
		assertThat(run(new MigrationCommand.ListRecords())).containsEntry("p", new NodeRecord(7, Stage.RUN, "f"))
			.containsEntry("q", large);
	}

	@Test
	void recordOnlyRises() {
		assertThat(record(7, Stage.RUN).stage()).isEqualTo(Stage.RUN);
		assertThat(record(7, Stage.PREP).stage()).isEqualTo(Stage.RUN);
		assertThat(record(6, Stage.CLOSED)).isEqualTo(new NodeRecord(7, Stage.RUN, "f"));
		assertThat(record(7, Stage.CLOSED).stage()).isEqualTo(Stage.CLOSED);
		assertThat(record(10, Stage.SETTLE)).isEqualTo(new NodeRecord(10, Stage.SETTLE, "f"));
		assertThat(record(9, Stage.CLOSED).migrationId()).isEqualTo(10);
	}

	@Test
	void recordOfAnEqualPlaceKeepsItsFingerprint() {
		record(7, Stage.PREP);
		NodeRecord other = new NodeRecord(7, Stage.PREP, "g");
		assertThat(run(new MigrationCommand.RaiseRecord("p", other)).placement()).isEqualTo("f");
	}

	@ParameterizedTest
	@EnumSource(Place.class)
	void nodeWithoutARecordRefuses(Place place) {
		assertRefused(new MigrationCommand.Step(GUARD, place, List.of(get("k", null))));
	}

	@ParameterizedTest
	@EnumSource(Place.class)
	void nodeOfAnotherMigrationRefuses(Place place) {
		record(8, Stage.RUN);
		put("k", "v");
		assertRefused(new MigrationCommand.Step(GUARD, place, List.of(increment("k"))));
		assertRefused(new MigrationCommand.Peek(GUARD, keys("k"), 100));
		assertRefused(new MigrationCommand.Stage(GUARD, List.of(staging("p:1", "v"))));
		assertRefused(new MigrationCommand.Mark(GUARD, List.of()));
		assertRefused(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:1"))));
		assertRefused(new MigrationCommand.Unmark(GUARD, false, List.of(move("k", "p:1"))));
		assertRefused(new MigrationCommand.Discard(GUARD, keys("k"), List.of()));
		assertThat(value("k")).isEqualTo("v");
	}

	@ParameterizedTest
	@EnumSource(Place.class)
	void settlingNodeRefusesEverybodyButTheSettler(Place place) {
		record(7, Stage.SETTLE);
		put("k", "v");
		assertRefused(new MigrationCommand.Step(GUARD, place, List.of(get("k", null))));
		assertRefused(new MigrationCommand.Peek(GUARD, keys("k"), 100));
		assertRefused(new MigrationCommand.Stage(GUARD, List.of(staging("p:1", "v"))));
		assertRefused(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:1"))));
		assertRefused(new MigrationCommand.Unmark(GUARD, false, List.of(move("k", "p:1"))));
		assertThat(run(new MigrationCommand.Promote(GUARD, true, List.of(move("k", "p:1"))))).isTrue();
		record(7, Stage.RUN);
		assertRefused(new MigrationCommand.Promote(GUARD, true, List.of(move("k", "p:1"))));
	}

	@Test
	void settlingNodeTreatsSettledKeysAsIfKeysWereMoving() {
		Guard settled = new Guard("p", 7, true);
		record(7, Stage.SETTLE);
		put("k", "v");
		assertThat(run(new MigrationCommand.Step(settled, Place.SOURCE, List.of(get("k", null), increment("n")))))
			.extracting(StepResult::kind)
			.containsExactly(StepResult.Kind.DONE, StepResult.Kind.REDIRECT);
		KeyCopy copy = run(new MigrationCommand.Peek(settled, keys("k"), 100)).get(0).copy();
		run(new MigrationCommand.Stage(settled, List.of(new MigrationCommand.Staging("p:7:1", copy))));
		assertThat(run(new MigrationCommand.Mark(settled, List.of(marking("k", copy, "p:7:1"))))).containsExactly(true);
		run(new MigrationCommand.Promote(settled, false, List.of(move("k", "p:7:1"))));
		run(new MigrationCommand.Unmark(settled, false, List.of(move("k", "p:7:1"))));
		assertThat(value("k")).isEqualTo("v");
		record(8, Stage.SETTLE);
		assertRefused(new MigrationCommand.Step(settled, Place.TARGET, List.of(get("k", null))));
	}

	@Test
	void peekEndsBeforeTheValueThatDoesNotFit() {
		record(7, Stage.RUN);
		List<byte[]> keys = new ArrayList<>(keys("absent"));
		for (int i = 0; i < 40; i++) {
			put("k" + i, "x".repeat(1000));
			keys.add(bytes("k" + i));
		}
		assertThat(run(new MigrationCommand.Peek(GUARD, keys, 40_000))).hasSize(41);
		assertThat(run(new MigrationCommand.Peek(GUARD, keys, 39_999))).hasSize(40);
		assertThat(run(new MigrationCommand.Peek(GUARD, keys, 999))).containsExactly(SourceKeyState.ABSENT);
		assertThat(run(new MigrationCommand.Peek(GUARD, keys("k0", "absent"), 999))).isEmpty();
	}

	@Test
	void oldPlaceExecutesEverythingBeforeKeysMove() {
		record(7, Stage.PREP);
		assertThat(source(increment("n")).<Long>response()).isEqualTo(5);
		assertThat(source(putOperation("k", "v")).<Boolean>response()).isTrue();
		assertThat(value("k")).isEqualTo("v");
	}

	@Test
	void oldPlaceExecutesWhatIsThere() {
		record(7, Stage.RUN);
		put("k", "1");
		assertThat(source(get("k", null)).<List<byte[]>>response().get(0)).isEqualTo(bytes("1"));
		assertThat(source(increment("k")).<Long>response()).isEqualTo(6);
		assertThat(source(nx("k", "x")).<Boolean>response()).isFalse();
		assertThat(source(putOperation("k", "2")).<Boolean>response()).isTrue();
		assertThat(source(operation(new NodeCommand.Expire(bytes("k"), Duration.ofHours(1), null))).<Boolean>response())
			.isTrue();
		assertThat(source(delete("k")).<Long>response()).isEqualTo(1);
		assertThat(value("k")).isNull();
	}

	@Test
	void oldPlaceCreatesNothingOnceKeysMove() {
		record(7, Stage.RUN);
		for (Operation operation : List.of(get("k", null), increment("k"), putOperation("k", "v"), nx("k", "v"),
				delete("k"))) {
			assertThat(source(operation)).isEqualTo(StepResult.redirect(null));
		}
		assertThat(value("k")).isNull();
	}

	@Test
	void closedNodeIgnoresStaleCopies() {
		record(7, Stage.CLOSED);
		put("k", "v");
		assertThat(source(get("k", null))).isEqualTo(StepResult.redirect(null));
		assertThat(source(delete("k"))).isEqualTo(StepResult.redirect(null));
		assertThat(value("k")).isEqualTo("v");
		assertRefused(new MigrationCommand.Peek(GUARD, keys("k"), 100));
		assertRefused(new MigrationCommand.Mark(GUARD, List.of(marking("k", copy("v"), "p:1"))));
	}

	@Test
	void newPlaceExecutesWhateverIsThere() {
		record(7, Stage.RUN);
		assertThat(target(increment("n"))).extracting(StepResult::<Long>response).isEqualTo(5L);
		assertThat(target(nx("k", "v"))).extracting(StepResult::<Boolean>response).isEqualTo(true);
		assertThat(target(nx("k", "w"))).extracting(StepResult::<Boolean>response).isEqualTo(false);
		assertThat(value("k")).isEqualTo("v");
	}

	@Test
	void operationsOfOneStepAreEachForThemselves() {
		record(7, Stage.RUN);
		put("a", "1");
		put("b", "text");
		List<StepResult> responses = run(new MigrationCommand.Step(GUARD, Place.SOURCE,
				List.of(increment("a"), increment("b"), increment("c"), get("a", null))));
		assertThat(responses).extracting(StepResult::kind)
			.containsExactly(StepResult.Kind.DONE, StepResult.Kind.FAILED, StepResult.Kind.REDIRECT,
					StepResult.Kind.DONE);
		assertThat(responses.get(1).failure()).isInstanceOf(NodeCommandException.class);
	}

	@Test
	void fencedOperationOfAnOlderEpochFailsAlone() {
		record(7, Stage.RUN);
		put("k", "v");
		run(new NodeCommand.RaiseFence(new Fence("s/1", 5)));
		NodeCommand<?> old = new NodeCommand.Put(List.of(entry("k", "old")), null, new Fence("s/1", 4));
		NodeCommand<?> young = new NodeCommand.Put(List.of(entry("k", "young")), null, new Fence("s/2", 4));
		for (Place place : Place.values()) {
			List<StepResult> responses = run(
					new MigrationCommand.Step(GUARD, place, List.of(operation(old), operation(young))));
			assertThat(responses.get(0).failure()).isInstanceOf(FencedOffException.class);
			assertThat(responses.get(1).kind()).isEqualTo(StepResult.Kind.DONE);
		}
		assertThat(value("k")).isEqualTo("young");
	}

	@Test
	void ttlOfOperationsIsKept() {
		record(7, Stage.RUN);
		NodeCommand<?> put = new NodeCommand.Put(List.of(entry("k", "v")), Duration.ofMinutes(10), null);
		target(operation(put));
		target(operation(new NodeCommand.Increment(bytes("n"), 1, Duration.ofMillis(40), null)));
		assertThat(value("k")).isEqualTo("v");
		assertThat(peek("k").copy().remaining()).isBetween(500_000L, 600_000L);
		awaitGone("n");
	}

	@Test
	void keyMovesInFiveSteps() {
		record(7, Stage.RUN);
		put("k", "v");
		SourceKeyState peeked = peek("k");
		run(new MigrationCommand.Stage(GUARD, List.of(new MigrationCommand.Staging("p:7:1", peeked.copy()))));
		assertThat(mark("k", peeked.copy(), "p:7:1")).isTrue();
		assertThat(value("k")).isNull();
		assertThat(peek("k").token()).isEqualTo("p:7:1");
		assertThat(source(get("k", null))).isEqualTo(StepResult.redirect("p:7:1"));
		run(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:7:1"))));
		assertThat(value("k")).isEqualTo("v");
		run(new MigrationCommand.Unmark(GUARD, false, List.of(move("k", "other"))));
		assertThat(scanKeys().moved()).hasSize(1);
		run(new MigrationCommand.Unmark(GUARD, false, List.of(move("k", "p:7:1"))));
		assertThat(scanKeys().moved()).isEmpty();
	}

	@Test
	void operationWithATokenPromotesTheCopy() {
		record(7, Stage.RUN);
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:1", "8"))));
		assertThat(target(get("k", "p:7:2")).<List<byte[]>>response().get(0)).isNull();
		assertThat(target(get("k", null)).<List<byte[]>>response().get(0)).isNull();
		Operation increment = new Operation(new NodeCommand.Increment(bytes("k"), 5, null, null), "p:7:1");
		assertThat(target(increment).<Long>response()).isEqualTo(13);
		assertThat(target(increment).<Long>response()).isEqualTo(18);
		assertThat(scanKeys().staged()).isEmpty();
	}

	@Test
	void promotingTwiceIsPromotingOnce() {
		record(7, Stage.RUN);
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:1", "8"))));
		run(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:7:1"))));
		target(delete("k"));
		run(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:7:1"))));
		assertThat(value("k")).isNull();
	}

	@Test
	void valueThatHasChangedIsNotMarked() {
		record(7, Stage.RUN);
		put("k", "v");
		KeyCopy seen = peek("k").copy();
		put("k", "w");
		assertThat(mark("k", seen, "p:7:1")).isFalse();
		assertThat(value("k")).isEqualTo("w");
		run(new NodeCommand.Delete(keys("k"), null));
		assertThat(mark("k", seen, "p:7:1")).isFalse();
		assertThat(peek("k")).isEqualTo(SourceKeyState.ABSENT);
	}

	@Test
	void expiryThatHasChangedIsNotMarked() {
		record(7, Stage.RUN);
		run(new NodeCommand.Put(List.of(entry("k", "v")), Duration.ofMinutes(10), null));
		KeyCopy seen = peek("k").copy();
		assertThat(seen.remaining()).isBetween(590_000L, 600_000L);
		put("k", "v");
		assertThat(mark("k", seen, "p:7:1")).isFalse();
		KeyCopy lasting = peek("k").copy();
		assertThat(lasting.remaining()).isEqualTo(KeyCopy.NEVER);
		run(new NodeCommand.Expire(bytes("k"), Duration.ofMinutes(10), null));
		assertThat(mark("k", lasting, "p:7:1")).isFalse();
		assertThat(mark("k", peek("k").copy(), "p:7:1")).isTrue();
	}

	@Test
	void copyKeepsItsTime() {
		record(7, Stage.RUN);
		KeyCopy copy = new KeyCopy(KeyCopy.Kind.STRING, bytes("v"), 99, 600_000);
		run(new MigrationCommand.Stage(GUARD, List.of(new MigrationCommand.Staging("p:7:1", copy))));
		run(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:7:1"))));
		assertThat(value("k")).isEqualTo("v");
		assertThat(peek("k").copy().remaining()).isBetween(500_000L, 600_000L);
	}

	@Test
	void copyThatIsNotPromotedExpiresToo() {
		record(7, Stage.RUN);
		KeyCopy copy = new KeyCopy(KeyCopy.Kind.STRING, bytes("v"), 99, 20);
		run(new MigrationCommand.Stage(GUARD, List.of(new MigrationCommand.Staging("p:7:1", copy))));
		run(new NodeCommand.Put(List.of(entry("canary", "v")), Duration.ofMillis(40), null));
		awaitGone("canary");
		run(new MigrationCommand.Promote(GUARD, false, List.of(move("k", "p:7:1"))));
		assertThat(value("k")).isNull();
	}

	@Test
	void scanKeysReturnsAllThatThePoolHas() {
		record(7, Stage.RUN);
		for (int i = 0; i < 500; i++) {
			put("a" + i, "v");
		}
		put("b", "v");
		put("a-moved", "v");
		mark("a-moved", peek("a-moved").copy(), "p:7:1");
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:2", "v"), staging("other:7:3", "v"))));
		KeyspacePage all = scanKeys("a", 50);
		assertThat(new HashSet<>(all.keys().stream().map(NodeMigrationContractTests::text).toList())).hasSize(500)
			.doesNotContain("b", "a-moved");
		assertThat(all.moved()).singleElement()
			.satisfies((mark) -> assertThat(text(mark.key())).isEqualTo("a-moved"))
			.satisfies((mark) -> assertThat(mark.token()).isEqualTo("p:7:1"));
		assertThat(all.staged()).containsExactly("p:7:2");
		assertThat(scanKeys("b", 50).moved()).isEmpty();
	}

	@Test
	void replaceAndGetWithTtlAreStepsToo() {
		record(7, Stage.RUN);
		String text = "7=x\u0000-";
		put("k", text);
		assertThat(source(replace("k", "other", "new")).<Boolean>response()).isFalse();
		assertThat(source(getWithTtl("k")).<ValueWithTtl>response().value()).isEqualTo(bytes(text));
		assertThat(source(replace("k", text, "\u0000new")).<Boolean>response()).isTrue();
		assertThat(value("k")).isEqualTo("\u0000new");
		assertThat(source(replace("k", "\u0000new", null)).<Boolean>response()).isTrue();
		assertThat(source(replace("k", "x", "y")).kind()).isEqualTo(StepResult.Kind.REDIRECT);
		assertThat(source(getWithTtl("k")).kind()).isEqualTo(StepResult.Kind.REDIRECT);
		assertThat(target(getWithTtl("k")).<ValueWithTtl>response().value()).isNull();
		assertThat(target(replace("k", "x", "y")).<Boolean>response()).isFalse();
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:1", ""))));
		assertThat(target(new Operation(
				new NodeCommand.Replace(bytes("k"), bytes(""), bytes("z"), Duration.ofHours(1), null), "p:7:1"))
			.<Boolean>response()).isTrue();
		assertThat(target(getWithTtl("k")).<ValueWithTtl>response()).satisfies((found) -> {
			assertThat(text(found.value())).isEqualTo("z");
			assertThat(found.remaining()).isBetween(3_540_000L, 3_600_000L);
		});
	}

	@Test
	void leasesAreScannedWithTheirKeys() {
		record(7, Stage.RUN);
		put("a1", "v");
		put("sm:lease:a1", "v");
		put("sm:lease:a2", "v");
		put("sm:lease:b", "v");
		mark("sm:lease:a2", peek("sm:lease:a2").copy(), "p:7:1");
		KeyspacePage found = scanKeys("a", 50);
		assertThat(found.keys().stream().map(NodeMigrationContractTests::text)).contains("a1", "sm:lease:a1")
			.doesNotContain("sm:lease:b", "sm:lease:a2");
		assertThat(found.moved()).singleElement()
			.satisfies((mark) -> assertThat(text(mark.key())).isEqualTo("sm:lease:a2"));
		assertThat(scanKeys("", 2).keys().stream().map(NodeMigrationContractTests::text)).contains("sm:lease:b");
	}

	@Test
	void sizeIsEstimated() {
		for (int i = 0; i < 30; i++) {
			put("a" + i, "value");
			put("b" + i, "value");
		}
		NodeSize own = run(new MigrationCommand.Measure(bytes("a")));
		assertThat(own.keys()).isEqualTo(30);
		assertThat(own.bytes()).isBetween(30 * 6L, 30 * 500L);
		assertThat(run(new MigrationCommand.Measure(new byte[0])).keys()).isEqualTo(60);
		assertThat(run(new MigrationCommand.Measure(bytes("none")))).isEqualTo(new NodeSize(0, 0L));
	}

	@Test
	void unusedCopyIsDiscardedWhileKeysMove() {
		record(7, Stage.RUN);
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:1", "v"), staging("p:7:2", "v"))));
		run(new MigrationCommand.Discard(GUARD, List.of(), List.of("p:7:1")));
		assertThat(scanKeys().staged()).containsExactly("p:7:2");
	}

	@Test
	void discardingKeysNeedsThatNothingMoves() {
		record(7, Stage.RUN);
		put("k", "v");
		put("moved", "v");
		mark("moved", peek("moved").copy(), "p:7:1");
		run(new MigrationCommand.Stage(GUARD, List.of(staging("p:7:2", "v"))));
		assertRefused(new MigrationCommand.Discard(GUARD, keys("k", "moved"), List.of("p:7:2")));
		record(8, Stage.PREP);
		run(new MigrationCommand.Discard(new Guard("p", 8), keys("k", "moved"), List.of("p:7:2")));
		assertThat(value("k")).isNull();
		assertThat(scanKeys().moved()).isEmpty();
		assertThat(scanKeys().staged()).isEmpty();
	}

	@Test
	void fencesAreListedAndOnlyRise() {
		run(new MigrationCommand.RaiseFences(List.of(new Fence("s/1", 5), new Fence("s/2", 6))));
		run(new MigrationCommand.RaiseFences(List.of(new Fence("s/1", 4), new Fence("s/2", 7))));
		Set<Fence> fences = new HashSet<>();
		String cursor = ScanPage.START;
		do {
			FencePage page = run(new MigrationCommand.ListFences(cursor));
			fences.addAll(page.fences());
			cursor = page.cursor();
		}
		while (!cursor.equals(ScanPage.END));
		assertThat(fences).contains(new Fence("s/1", 5), new Fence("s/2", 7));
		assertThatExceptionOfType(FencedOffException.class)
			.isThrownBy(() -> run(new NodeCommand.RaiseFence(new Fence("s/2", 6))));
	}

	@Test
	void drainCompletesOnceAllIsDone() {
		for (int i = 0; i < 100; i++) {
			this.node.execute(new NodeCommand.Increment(bytes("n"), 1, null, null));
		}
		assertThat(run(new MigrationCommand.Drain())).isTrue();
		assertThat(value("n")).isEqualTo("100");
	}

	public final <R> R run(NodeCommand<R> command) {
		try {
			return this.node.execute(command).toCompletableFuture().orTimeout(20, TimeUnit.SECONDS).join();
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof RuntimeException cause) {
				throw cause;
			}
			throw ex;
		}
	}

	public final NodeRecord record(long m, Stage stage) {
		return run(new MigrationCommand.RaiseRecord("p", new NodeRecord(m, stage, "f")));
	}

	public final SourceKeyState peek(String key) {
		return run(new MigrationCommand.Peek(GUARD, keys(key), Long.MAX_VALUE)).get(0);
	}

	public final boolean mark(String key, KeyCopy seen, String token) {
		return run(new MigrationCommand.Mark(GUARD, List.of(marking(key, seen, token)))).get(0);
	}

	private StepResult source(Operation operation) {
		return run(new MigrationCommand.Step(GUARD, Place.SOURCE, List.of(operation))).get(0);
	}

	private StepResult target(Operation operation) {
		return run(new MigrationCommand.Step(GUARD, Place.TARGET, List.of(operation))).get(0);
	}

	private KeyspacePage scanKeys() {
		return scanKeys("", 1000);
	}

	private KeyspacePage scanKeys(String prefix, int count) {
		List<byte[]> keys = new ArrayList<>();
		List<KeyMove> moved = new ArrayList<>();
		List<String> staged = new ArrayList<>();
		String cursor = ScanPage.START;
		do {
			KeyspacePage page = run(new MigrationCommand.ScanKeys("p", cursor, bytes(prefix), count));
			keys.addAll(page.keys());
			moved.addAll(page.moved());
			staged.addAll(page.staged());
			cursor = page.cursor();
		}
		while (!cursor.equals(ScanPage.END));
		return new KeyspacePage(cursor, keys, moved, staged);
	}

	private void assertRefused(NodeCommand<?> command) {
		assertThatExceptionOfType(PhaseMismatchException.class).isThrownBy(() -> run(command));
	}

	private void awaitGone(String key) {
		await().pollInterval(Duration.ofMillis(10)).until(() -> {
			elapse(Duration.ofMillis(20));
			return value(key) == null;
		});
	}

	private void put(String key, String value) {
		run(new NodeCommand.Put(List.of(entry(key, value)), null, null));
	}

	private String value(String key) {
		return Optional.ofNullable(run(NodeCommand.Get.of(bytes(key))).get(0))
			.map(NodeMigrationContractTests::text)
			.orElse(null);
	}

	private static Operation operation(NodeCommand<?> command) {
		return new Operation(command, null);
	}

	private static Operation get(String key, String token) {
		return new Operation(NodeCommand.Get.of(bytes(key)), token);
	}

	private static Operation replace(String key, String expected, String value) {
		return operation(new NodeCommand.Replace(bytes(key), bytes(expected), (value != null) ? bytes(value) : null,
				null, null));
	}

	private static Operation getWithTtl(String key) {
		return operation(new NodeCommand.GetWithTtl(bytes(key)));
	}

	private static Operation increment(String key) {
		return operation(new NodeCommand.Increment(bytes(key), 5, null, null));
	}

	private static Operation putOperation(String key, String value) {
		return operation(putOf(bytes(key), bytes(value)));
	}

	private static Operation nx(String key, String value) {
		return operation(new NodeCommand.PutIfAbsent(entry(key, value), null, null));
	}

	private static Operation delete(String key) {
		return operation(new NodeCommand.Delete(keys(key), null));
	}

	private static KeyCopy copy(String value) {
		return new KeyCopy(KeyCopy.Kind.STRING, bytes(value), KeyCopy.NEVER, KeyCopy.NEVER);
	}

	private static MigrationCommand.Staging staging(String token, String value) {
		return new MigrationCommand.Staging(token, copy(value));
	}

	private static MigrationCommand.Marking marking(String key, KeyCopy seen, String token) {
		return new MigrationCommand.Marking(bytes(key), seen, token);
	}

	private static KeyMove move(String key, String token) {
		return new KeyMove(bytes(key), token);
	}

	private static KeyValue entry(String key, String value) {
		return new KeyValue(bytes(key), bytes(value));
	}

	private static List<byte[]> keys(String... keys) {
		return List.of(keys).stream().map(NodeMigrationContractTests::bytes).toList();
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	private static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

	/** Returns a command that writes one value, without TTL and fence. */
	private static NodeCommand.Put putOf(byte[] key, byte[] value) {
		return new NodeCommand.Put(List.of(new KeyValue(key, value)), null, null);
	}

}
