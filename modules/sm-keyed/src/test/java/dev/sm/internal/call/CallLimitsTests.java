package dev.sm.internal.call;

import dev.sm.internal.keyed.Limits;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** The limit on what a keyed method takes and returns. */
class CallLimitsTests {

	@Test
	void argumentOrResultThatIsTooLargeFailsItsCall() {
		// JSON adds two quotes to a text.
		int length = Limits.MAX_JSON_BYTES - 1;
		try (LargeCalls calls = new LargeCalls()) {
			assertThatIllegalArgumentException().isThrownBy(() -> calls.argument().accept(length))
				.withMessageContainingAll("shop.length", "16777217 bytes", "16777216");
			assertThatIllegalStateException().isThrownBy(() -> calls.result().accept(length))
				.withMessageContainingAll("shop.text has run", "16777217 bytes", "16777216");
		}
	}

}
