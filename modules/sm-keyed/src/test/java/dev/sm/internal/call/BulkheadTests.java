package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.internal.call.Bulkhead.Admission;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class BulkheadTests {

	private static final long STALL_TIMEOUT_NANOS = 1000;

	private static final long MAX_WAIT_NANOS = 10_000;

	private static Bulkhead<String> bulkhead(int permits, int backlog) {
		return new Bulkhead<>(permits, permits, backlog, Duration.ofNanos(STALL_TIMEOUT_NANOS),
				Duration.ofNanos(MAX_WAIT_NANOS));
	}

	@Test
	void waitingAndNewCallsAreRejectedWhileTheOwnerIsStalled() {
		Bulkhead<String> owner = bulkhead(2, 0);
		owner.admit("a", 0);
		owner.admit("b", 0);
		assertThat(owner.admit("c", STALL_TIMEOUT_NANOS - 1)).isEqualTo(Admission.WAIT);
		assertThat(owner.shed(STALL_TIMEOUT_NANOS - 1)).isEmpty();
		assertThat(owner.shed(STALL_TIMEOUT_NANOS)).containsExactly("c");
		assertThat(owner.admit("d", STALL_TIMEOUT_NANOS)).isEqualTo(Admission.REFUSE);
		assertThat(owner.release("a", STALL_TIMEOUT_NANOS)).isNull();
		assertThat(owner.admit("e", STALL_TIMEOUT_NANOS)).isEqualTo(Admission.RUN);
	}

	@Test
	void stallTimeoutGrowsToTheDurationOfTheSlowestRecentCall() {
		Bulkhead<String> owner = bulkhead(1, 0);
		List.of("a", "b", "c").forEach((call) -> owner.admit(call, 0));
		owner.release("a", 3 * STALL_TIMEOUT_NANOS);
		assertThat(owner.shed(6 * STALL_TIMEOUT_NANOS - 1)).isEmpty();
		assertThat(owner.shed(6 * STALL_TIMEOUT_NANOS)).containsExactly("c");
	}

	@Test
	void limitGrowsOnlyWhileCallsAreQuickAndOthersWait() {
		Bulkhead<String> key = new Bulkhead<>(1, 2, 1, Duration.ofNanos(STALL_TIMEOUT_NANOS),
				Duration.ofNanos(MAX_WAIT_NANOS));
		key.admit("alone", 0);
		key.release("alone", 0);
		key.admit("a", 0);
		assertThat(key.admit("b", 0)).isEqualTo(Admission.WAIT);
		assertThat(key.release("a", 0)).isEqualTo("b");
		assertThat(key.admit("c", 0)).isEqualTo(Admission.RUN);
		key.admit("d", 0);
		assertThat(key.release("b", 0)).isEqualTo("d");
		assertThat(key.admit("beyond the backlog of a stalled key", STALL_TIMEOUT_NANOS)).isEqualTo(Admission.REFUSE);
		assertThat(key.admit("e", 0)).isEqualTo(Admission.WAIT);
		long slow = Bulkhead.QUICK_CALL.toNanos() + 1;
		assertThat(key.release("c", slow)).isNull();
		assertThat(key.release("d", slow)).isEqualTo("e");
	}

	@Test
	void callsInTheBacklogKeepWaitingDuringAStall() {
		Bulkhead<String> key = bulkhead(1, 1);
		key.admit("a", 0);
		key.admit("b", 0);
		key.admit("c", 0);
		assertThat(key.shed(MAX_WAIT_NANOS)).containsExactly("c");
		assertThat(key.admit("d", MAX_WAIT_NANOS)).isEqualTo(Admission.REFUSE);
		assertThat(key.release("a", MAX_WAIT_NANOS)).isEqualTo("b");
	}

	@Test
	void callsWaitForABusyOwnerUntilTheMaximumWait() {
		Bulkhead<String> owner = bulkhead(64, 0);
		IntStream.range(0, 100).forEach((i) -> owner.admit("call" + i, 0));
		for (int i = 1; i < 20; i++) {
			assertThat(owner.shed(i * STALL_TIMEOUT_NANOS / 2)).isEmpty();
			assertThat(owner.release("call" + i, i * STALL_TIMEOUT_NANOS / 2)).isEqualTo("call" + (63 + i));
		}
		assertThat(owner.admit("late", MAX_WAIT_NANOS - 1)).isEqualTo(Admission.WAIT);
		assertThat(owner.shed(MAX_WAIT_NANOS)).hasSize(17).doesNotContain("late");
	}

}
