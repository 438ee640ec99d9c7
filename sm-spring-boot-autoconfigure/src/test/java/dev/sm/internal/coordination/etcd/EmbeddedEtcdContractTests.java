package dev.sm.internal.coordination.etcd;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;
import org.junit.jupiter.api.AfterAll;

/**
 * The store's own part of the contract, on a machine without etcd.
 * {@link EtcdCoordinationStoreContractTests} runs it on a real one.
 */
class EmbeddedEtcdContractTests extends CoordinationStoreContractTests {

	private static final EmbeddedEtcd etcd = new EmbeddedEtcd();

	@AfterAll
	static void stop() {
		etcd.close();
	}

	@Override
	protected CoordinationStore open() {
		return new EtcdCoordinationStore(
				new EtcdCoordinationStore.Settings(etcd.endpoints(), null, null, null, Duration.ofSeconds(5)));
	}

}
