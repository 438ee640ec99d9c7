package dev.sm.internal.ownership.controller;

import java.time.Duration;

import dev.sm.coordination.Keys;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.view.ServiceState;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** A controller finds an empty store, which may be new or may have lost its data. */
class StoreLossGuardTests {

	private static final long TTL = Duration.ofSeconds(10).toNanos();

	private final StoreLossGuard guard = new StoreLossGuard(
			new ServiceState(new ServiceKeys("/sm/orders"), Keys.MAX_VALUE_BYTES));

	@Test
	void shardsAreAssignedImmediatelyInANewStore() {
		this.guard.begin(TTL, false);
		assertThat(this.guard.updateAndCheckWait(0)).isFalse();
	}

	@Test
	void nothingIsAssignedForOneSessionTimeoutIfTheStoreHasLostTheControllersSession() {
		this.guard.begin(TTL, true);
		assertThat(this.guard.updateAndCheckWait(0)).isTrue();
		assertThat(this.guard.updateAndCheckWait(TTL - 1)).isTrue();
		assertThat(this.guard.updateAndCheckWait(TTL)).isFalse();
	}

}
