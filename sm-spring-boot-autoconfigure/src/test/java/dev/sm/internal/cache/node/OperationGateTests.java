package dev.sm.internal.cache.node;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class OperationGateTests {

	private final OperationGate gate = new OperationGate();

	@Test
	void aClosedGateLetsOnlyThoseInWhoAreInside() {
		assertThat(this.gate.enter()).isTrue();
		assertThat(this.gate.close()).isFalse();
		assertThat(CompletableFuture.supplyAsync(this.gate::enter).join()).isFalse();
		assertThat(this.gate.enter()).isTrue();
		this.gate.leave();
		assertThat(this.gate.close()).isFalse();
		this.gate.leave();
		assertThat(this.gate.close()).isTrue();
		assertThat(this.gate.enter()).isFalse();
		this.gate.open();
		assertThat(CompletableFuture.supplyAsync(this.gate::enter).join()).isTrue();
	}

}
