package dev.sm.internal.coordination.local;

import java.time.Duration;
import java.util.UUID;

import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;

class LocalCoordinationStoreContractTests extends CoordinationStoreContractTests {

	private final String name = "contract-" + UUID.randomUUID();

	/** Long enough for a session to outlast a pause of the machine. */
	@Override
	protected Duration ttl() {
		return Duration.ofSeconds(3);
	}

	@Override
	protected CoordinationStore open() {
		return LocalCoordinationStore.shared(this.name);
	}

}
