package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.cache.SimulatedCoordination;
import dev.sm.internal.cache.SimulatedTime;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The ring in a store that loses its data, while no watch reports it.
 */
class RingStoreTests {

	private static final String KEY = "/sm/pushgateways/g";

	private final SimulatedCoordination data = new SimulatedCoordination(new SimulatedTime(1, false));

	private final PushgatewayRouter router = new PushgatewayRouter(
			(weights) -> Continuum.of(new ContinuumSpec("weighted", weights, null, null)));

	private final RingStore rings = new RingStore(storeThatAnswersAtOnce(), "/sm", "g", this.router);

	@BeforeEach
	void storeARing() {
		this.rings.replace(ring("first"));
	}

	@AfterEach
	void close() {
		this.rings.close();
	}

	@Test
	void aLostRingStaysInUseAndCanBeReplaced() {
		this.data.restore(List.of());
		this.rings.refresh();
		await().until(() -> this.router.revision() == 0);
		assertThat(this.rings.isLost()).isTrue();
		assertThat(this.router.ring()).isEqualTo(ring("first"));
		this.rings.replace(ring("next"));
		assertThat(this.router.ring()).isEqualTo(ring("next"));
		assertThat(this.rings.isLost()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void anotherRingIsFollowedAtTheSameOrALowerRevision(int revisionsBack) {
		this.data
			.restore(List.of(new Entry(KEY, ring("other").encode(), this.router.revision() - revisionsBack, null)));
		this.rings.refresh();
		await().until(() -> this.router.ring().equals(ring("other")));
		this.rings.replace(ring("next"));
		assertThat(this.router.ring()).isEqualTo(ring("next"));
	}

	private static GatewayRing ring(String member) {
		return GatewayRing.of(Map.of(member, 100), Set.of());
	}

	private CoordinationStore storeThatAnswersAtOnce() {
		return ProxyFactory.getProxy(CoordinationStore.class, (MethodInterceptor) (call) -> {
			if (call.getArguments()[0] instanceof Transaction transaction) {
				return CompletableFuture.completedFuture(this.data.commit(transaction));
			}
			return CompletableFuture.completedFuture(this.data.get(KEY));
		});
	}

}
