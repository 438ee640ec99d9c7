package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import dev.sm.fixture.OtherThread;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

class SharedRunsTests {

	private static final int FIRST = 0;

	private final List<Future<Optional<List<Integer>>>> later = new ArrayList<>();

	private final List<String> keysOfRuns = new CopyOnWriteArrayList<>();

	private SharedRuns<String, Integer, List<Integer>> runs = echo(Duration.ofDays(1));

	private Runnable duringFirstRun;

	/** The present run may have missed what such a caller has changed. */
	@Test
	void allCallersThatArriveDuringARunShareTheNextOne() {
		List<Integer> items = IntStream.rangeClosed(1, SharedStatement.MAX_ROWS + 1).boxed().toList();
		assertThat(runFirst(() -> items.forEach(this::startWaiting))).contains(List.of(FIRST));
		assertThat(this.later).map(SharedRunsTests::result).containsOnly(Optional.of(items));
	}

	@Test
	void otherKeyDoesNotWait() {
		runFirst(() -> OtherThread.run(() -> this.runs.run("b", 1)));
		assertThat(this.keysOfRuns).containsExactly("a", "b");
	}

	@Test
	void runThatHangsDoesNotBlockItsKeyPermanently() {
		this.runs = echo(Duration.ofMillis(10));
		runFirst(() -> OtherThread.run(() -> assertThat(this.runs.run("a", 1)).contains(List.of(1))));
	}

	@Test
	void callerThatIsInterruptedLeavesItsItemInTheRunAndTheOthersInLine() {
		runFirst(() -> {
			startWaiting(1);
			OtherThread.run(() -> {
				Thread.currentThread().interrupt();
				assertThat(this.runs.runInterruptibly("a", 2)).isEmpty();
			});
			startWaiting(3);
		});
		assertThat(this.later).map(SharedRunsTests::result).containsOnly(Optional.of(List.of(1, 2, 3)));
	}

	@Test
	void interruptNeitherEndsTheWaitNorReachesTheWork() {
		runFirst(() -> List.of(1, 2).forEach((item) -> this.later.add(OtherThread.startWaiting(() -> {
			Thread.currentThread().interrupt();
			return this.runs.run("a", item).filter((_) -> Thread.interrupted());
		}))));
		assertThat(this.later).map(SharedRunsTests::result).containsOnly(Optional.of(List.of(1, 2)));
	}

	@Test
	void keyTakesNoMemoryAfterItsLastCallerEvenIfTheRunFailed() {
		assertThatIllegalStateException().isThrownBy(() -> runFirst(() -> {
			startWaiting(1);
			throw new IllegalStateException("the connection is broken");
		}));
		assertThat(result(this.later.getFirst())).contains(List.of(1));
		assertThat(this.runs).extracting("lines", MAP).isEmpty();
	}

	private SharedRuns<String, Integer, List<Integer>> echo(Duration timeout) {
		return new SharedRuns<>(timeout, (key, items) -> {
			assertThat(Thread.currentThread().isInterrupted()).isFalse();
			List<Integer> seen = List.copyOf(items);
			this.keysOfRuns.add(key);
			if (seen.contains(FIRST)) {
				this.duringFirstRun.run();
			}
			return seen;
		});
	}

	private Optional<List<Integer>> runFirst(Runnable meanwhile) {
		this.duringFirstRun = meanwhile;
		return this.runs.run("a", FIRST);
	}

	private void startWaiting(int item) {
		this.later.add(OtherThread.startWaiting(() -> this.runs.run("a", item)));
	}

	private static <T> T result(Future<T> caller) {
		return assertThat(caller).succeedsWithin(OtherThread.TIMEOUT).actual();
	}

}
