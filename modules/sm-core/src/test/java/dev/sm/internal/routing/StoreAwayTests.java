package dev.sm.internal.routing;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(60)
class StoreAwayTests {

	@Test
	@Tag("full")
	void theRouterAnswersFromTheLastKnownAssignmentWhileTheStoreIsAway() {
		SwitchableStore store = new SwitchableStore(LocalCoordinationStore.shared("away-" + System.nanoTime()));
		OwnershipSettings settings = reachableParticipantWithAShortSession();
		try (ShardingRuntime runtime = new ShardingRuntime(store, settings, List.of(TestSettings.service("orders", 4)),
				Runnable::run)) {
			runtime.register("orders", ShardCallback.NONE);
			runtime.start(null);
			ShardRouter router = new DefaultShardRouter(runtime.manager("orders"), Map.of("orders", 4));
			Awaitility.await().until(() -> runtime.manager("orders").held().size() == 4);
			Awaitility.await().until(() -> router.ownerOfShard("3").isPresent());
			ShardOwner owner = router.ownerOfShard("3").orElseThrow();

			store.cut();
			Awaitility.await().until(() -> !runtime.status().valid());

			assertThat(runtime.manager("orders").held()).isEmpty();
			assertThat(router.ownerOfShard("3")).contains(owner);
			store.join();
		}
	}

	/**
	 * The router needs the owner's address, and the test waits for the session to expire.
	 */
	private static OwnershipSettings reachableParticipantWithAShortSession() {
		URI address = URI.create("http://p1:8080");
		Duration sessionTtl = Duration.ofSeconds(3);
		OwnershipSettings usual = TestSettings.participant("/sm", "p1");
		return new OwnershipSettings(usual.prefix(), usual.fenceSuffix(), usual.application(), usual.participantId(),
				address, usual.zone(), usual.weight(), usual.maxShards(), usual.tags(), usual.participates(),
				sessionTtl, usual.requestTimeout());
	}

}
