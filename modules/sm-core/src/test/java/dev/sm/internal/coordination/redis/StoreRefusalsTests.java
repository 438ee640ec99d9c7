package dev.sm.internal.coordination.redis;

import dev.sm.coordination.StoreAccessException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class StoreRefusalsTests {

	// https://github.com/taskforcesh/bullmq/issues/906
	@Test
	void prefixThatBreaksTheHashTagIsNamed() {
		RuntimeException refusal = new IllegalStateException("CROSSSLOT Keys in request don't hash to the same slot");
		assertThat(RedisRefusals.translate(refusal, "a{}b:{coordination}:")).isInstanceOf(StoreAccessException.class)
			.hasMessageContainingAll("CROSSSLOT", "'sm.coordination.prefix'");
	}

}
