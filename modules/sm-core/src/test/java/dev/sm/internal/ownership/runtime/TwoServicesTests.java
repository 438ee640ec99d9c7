package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * One instance that takes part in two services with one session.
 */
@Timeout(60)
class TwoServicesTests {

	private static final List<ServiceSettings> SERVICES = List.of(TestSettings.service("orders", 3),
			TestSettings.service("bills", 2));

	private final ExecutorService executor = Executors.newCachedThreadPool();

	private final LocalCoordinationStore store = LocalCoordinationStore.shared("two-" + UUID.randomUUID());

	@AfterEach
	void close() {
		this.store.close();
		this.executor.shutdownNow();
	}

	@Test
	void shardsOfBothAreHeld() {
		try (ShardingRuntime runtime = started(TestSettings.participant("/sm", "p1"))) {
			Instances.eventually().until(() -> held(runtime, "orders") == 3 && held(runtime, "bills") == 2);
			assertThat(runtime.services()).containsExactly("bills", "orders");
			assertThat(runtime.manager("orders").forService("bills").held()).extracting(Shard::service)
				.containsOnly("bills");
		}
	}

	@Test
	void stopHandsOffTheShardsOfBoth() {
		try (ShardingRuntime one = started(TestSettings.participant("/sm", "p1"));
				ShardingRuntime two = started(TestSettings.participant("/sm", "p2"))) {
			Instances.eventually()
				.until(() -> held(one, "orders") + held(two, "orders") == 3 && held(two, "orders") > 0
						&& held(one, "bills") == 1 && held(two, "bills") == 1);
			two.stop(Duration.ofSeconds(15));
			Instances.eventually().until(() -> held(one, "orders") == 3 && held(one, "bills") == 2);
			assertThat(two.status().valid()).isFalse();
		}
	}

	@Test
	void instanceThatDoesNotParticipateHoldsNothing() {
		OwnershipSettings settings = new OwnershipSettings("/sm", "", Application.named("shop"), "observer", null, "",
				1, null, Set.of(), false, Duration.ofSeconds(5), Duration.ofSeconds(5));
		try (ShardingRuntime one = started(TestSettings.participant("/sm", "p1"));
				ShardingRuntime observer = started(settings)) {
			Instances.eventually()
				.until(() -> observer.manager("orders").assignment().shardsOf("p1").size() == 3
						&& held(one, "bills") == 2);
			assertThat(held(observer, "orders") + held(observer, "bills")).isZero();
		}
	}

	@Test
	void duplicateServiceNameIsRejected() {
		List<ServiceSettings> twice = List.of(SERVICES.get(0), SERVICES.get(0));
		assertThatIllegalArgumentException()
			.isThrownBy(
					() -> new ShardingRuntime(this.store, TestSettings.participant("/sm", "p1"), twice, this.executor))
			.withMessageContaining("'orders'");
	}

	private ShardingRuntime started(OwnershipSettings settings) {
		ShardingRuntime runtime = new ShardingRuntime(this.store, settings, SERVICES, this.executor);
		runtime.register("orders", ShardCallback.NONE);
		runtime.register("bills", ShardCallback.NONE);
		runtime.start(null);
		runtime.awaitReady(Duration.ofSeconds(20));
		return runtime;
	}

	private static int held(ShardingRuntime runtime, String service) {
		return runtime.manager(service).held().size();
	}

}
