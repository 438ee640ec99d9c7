package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.internal.call.Bulkhead.Admission;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Which calls run, wait or are rejected. Each test passes the time as a number. */
class BulkheadTests {

	private static final long STALL_TIMEOUT_NANOS = 1000;

	private static final long MAX_WAIT_NANOS = 10_000;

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
		long callNanos = 3 * STALL_TIMEOUT_NANOS;
		owner.release("a", callNanos);
		long stalledAtNanos = callNanos + callNanos;
		assertThat(owner.shed(stalledAtNanos - 1)).isEmpty();
		assertThat(owner.shed(stalledAtNanos)).containsExactly("c");
	}

	@Test
	void limitDoesNotGrowIfNoCallIsWaiting() {
		Bulkhead<String> key = bulkheadWithAnExtraPermit();
		key.admit("a", 0);
		key.release("a", 0);
		assertThat(key.admit("b", 0)).isEqualTo(Admission.RUN);
		assertThat(key.admit("c", 0)).isEqualTo(Admission.WAIT);
	}

	@Test
	void quickCallsRaiseTheLimitUpToTheMaximum() {
		Bulkhead<String> key = bulkheadWithAnExtraPermit();
		runOnBothPermits(key, "a", "b");
		key.admit("c", 0);
		assertThat(key.release("a", 0)).isEqualTo("c");
		assertThat(key.admit("d", 0)).isEqualTo(Admission.WAIT);
	}

	@Test
	void slowCallResetsTheLimit() {
		Bulkhead<String> key = bulkheadWithAnExtraPermit();
		runOnBothPermits(key, "a", "b");
		key.admit("c", 0);
		long slowNanos = Bulkhead.QUICK_CALL.toNanos() + 1;
		assertThat(key.release("a", slowNanos)).isNull();
		assertThat(key.release("b", slowNanos)).isEqualTo("c");
	}

	@Test
	void callOnAnExtraPermitShortensTheBacklog() {
		Bulkhead<String> key = bulkheadWithAnExtraPermit();
		runOnBothPermits(key, "a", "b");
		assertThat(key.admit("c", STALL_TIMEOUT_NANOS)).isEqualTo(Admission.REFUSE);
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
		Bulkhead<String> owner = bulkhead(1, 0);
		long callNanos = STALL_TIMEOUT_NANOS / 2;
		int callsInMaxWait = (int) (MAX_WAIT_NANOS / callNanos);
		IntStream.range(0, callsInMaxWait).forEach((i) -> owner.admit("call" + i, 0));
		owner.admit("overdue", 0);
		for (int i = 1; i < callsInMaxWait; i++) {
			assertThat(owner.shed(i * callNanos)).isEmpty();
			assertThat(owner.release("call" + (i - 1), i * callNanos)).isEqualTo("call" + i);
		}
		assertThat(owner.admit("recent", MAX_WAIT_NANOS - 1)).isEqualTo(Admission.WAIT);
		assertThat(owner.shed(MAX_WAIT_NANOS)).containsExactly("overdue");
	}

	private static Bulkhead<String> bulkhead(int permits, int backlog) {
		return bulkhead(permits, permits, backlog);
	}

	/** Returns a bulkhead with a backlog of 1, whose limit can grow from 1 to 2. */
	private static Bulkhead<String> bulkheadWithAnExtraPermit() {
		return bulkhead(1, 2, 1);
	}

	private static Bulkhead<String> bulkhead(int permits, int maxPermits, int backlog) {
		return new Bulkhead<>(permits, maxPermits, backlog, Duration.ofNanos(STALL_TIMEOUT_NANOS),
				Duration.ofNanos(MAX_WAIT_NANOS));
	}

	/** Raises the limit with a quick call, and leaves two calls running. */
	private static void runOnBothPermits(Bulkhead<String> key, String first, String second) {
		key.admit("quick", 0);
		assertThat(key.admit(first, 0)).isEqualTo(Admission.WAIT);
		assertThat(key.release("quick", 0)).isEqualTo(first);
		assertThat(key.admit(second, 0)).isEqualTo(Admission.RUN);
	}

}
