package dev.sm.internal.routing;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(60)
class StoreAwayTests {

	@Test
	void theRouterAnswersFromTheLastKnownAssignmentWhileTheStoreIsAway() {
		SwitchableStore store = new SwitchableStore(LocalCoordinationStore.shared("away-" + System.nanoTime()));
		OwnershipSettings settings = new OwnershipSettings("/sm", "", Application.named("shop"), "p1",
				URI.create("http://p1:8080"), "", 1, null, java.util.Set.of(), true, Duration.ofSeconds(3),
				Duration.ofSeconds(5));
		try (ShardingRuntime runtime = new ShardingRuntime(store, settings, List.of(TestSettings.service("orders", 4)),
				Runnable::run)) {
			runtime.register("orders", ShardCallback.NONE);
			runtime.start(null);
			ShardRouter router = new DefaultShardRouter(runtime.manager("orders"), Map.of("orders", 4));
			Awaitility.await().until(() -> runtime.manager("orders").held().size() == 4);
			Awaitility.await().until(() -> router.ownerOf("3").isPresent());
			ShardOwner owner = router.ownerOf("3").orElseThrow();
			store.cut();
			Awaitility.await().until(() -> !runtime.status().valid());
			assertThat(runtime.manager("orders").held()).isEmpty();
			assertThat(router.ownerOf("3")).contains(owner);
			store.join();
		}
	}

}
