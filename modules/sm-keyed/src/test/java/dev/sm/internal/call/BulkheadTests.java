package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.internal.call.Bulkhead.Admission;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class BulkheadTests {

	private static final long SILENCE = 1000;

	private static final long MAX_WAIT = 10_000;

	private static Bulkhead<String> bulkhead(int permits, int backlog) {
		return new Bulkhead<>(permits, permits, backlog, Duration.ofNanos(SILENCE), Duration.ofNanos(MAX_WAIT));
	}

	@Test
	void aStalledOwnerKeepsItsPermitsAndNoMore() {
		Bulkhead<String> owner = bulkhead(2, 0);
		owner.admit("a", 0);
		owner.admit("b", 0);
		assertThat(owner.admit("c", SILENCE - 1)).isEqualTo(Admission.WAIT);
		assertThat(owner.shed(SILENCE - 1)).isEmpty();
		assertThat(owner.shed(SILENCE)).containsExactly("c");
		assertThat(owner.admit("d", SILENCE)).isEqualTo(Admission.REFUSE);
		assertThat(owner.release("a", SILENCE)).isNull();
		assertThat(owner.admit("e", SILENCE)).isEqualTo(Admission.RUN);
	}

	@Test
	void anOwnerWhoseCallsAreSlowMayBeSilentForAsLong() {
		Bulkhead<String> owner = bulkhead(1, 0);
		List.of("a", "b", "c").forEach((call) -> owner.admit(call, 0));
		owner.release("a", 3 * SILENCE);
		assertThat(owner.shed(6 * SILENCE - 1)).isEmpty();
		assertThat(owner.shed(6 * SILENCE)).containsExactly("c");
	}

	@Test
	void aKeyGetsMorePermitsOnlyWhileItsCallsAreQuickAndOthersWait() {
		Bulkhead<String> key = new Bulkhead<>(1, 2, 1, Duration.ofNanos(SILENCE), Duration.ofNanos(MAX_WAIT));
		key.admit("alone", 0);
		key.release("alone", 0);
		key.admit("a", 0);
		assertThat(key.admit("b", 0)).isEqualTo(Admission.WAIT);
		assertThat(key.release("a", 0)).isEqualTo("b");
		assertThat(key.admit("c", 0)).isEqualTo(Admission.RUN);
		key.admit("d", 0);
		assertThat(key.release("b", 0)).isEqualTo("d");
		assertThat(key.admit("beyond the backlog of a stalled key", SILENCE)).isEqualTo(Admission.REFUSE);
		assertThat(key.admit("e", 0)).isEqualTo(Admission.WAIT);
		long slow = Bulkhead.QUICK_CALL.toNanos() + 1;
		assertThat(key.release("c", slow)).isNull();
		assertThat(key.release("d", slow)).isEqualTo("e");
	}

	@Test
	void theBacklogOutlastsAStall() {
		Bulkhead<String> key = bulkhead(1, 1);
		key.admit("a", 0);
		key.admit("b", 0);
		key.admit("c", 0);
		assertThat(key.shed(MAX_WAIT)).containsExactly("c");
		assertThat(key.admit("d", MAX_WAIT)).isEqualTo(Admission.REFUSE);
		assertThat(key.release("a", MAX_WAIT)).isEqualTo("b");
	}

	@Test
	void callsWaitForABusyOwnerHoweverLongEachTakesButNotForEver() {
		Bulkhead<String> owner = bulkhead(64, 0);
		IntStream.range(0, 100).forEach((i) -> owner.admit("call" + i, 0));
		for (int i = 1; i < 20; i++) {
			assertThat(owner.shed(i * SILENCE / 2)).isEmpty();
			assertThat(owner.release("call" + i, i * SILENCE / 2)).isEqualTo("call" + (63 + i));
		}
		assertThat(owner.admit("late", MAX_WAIT - 1)).isEqualTo(Admission.WAIT);
		assertThat(owner.shed(MAX_WAIT)).hasSize(17).doesNotContain("late");
	}

}
