package dev.sm.internal.services.pushgateway;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Compare;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.Transaction;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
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

	/** What the store has under the key. A test sets it to restore a backup. */
	private volatile @Nullable Entry stored;

	private long revision = 10;

	private final PushgatewayRouter router = new PushgatewayRouter(
			(weights) -> Continuum.of(new ContinuumSpec("weighted", weights, null, null)));

	private final RingStore rings = new RingStore(storeThatRespondsImmediately(), "/sm", "g", this.router);

	@BeforeEach
	void storeARing() {
		this.rings.replace(this.router.topology(), ring("first"));
	}

	@AfterEach
	void close() {
		this.rings.close();
	}

	@Test
	void aLostRingStaysInUseAndCanBeReplaced() {
		this.stored = null;
		this.rings.refresh();
		await().until(() -> this.router.topology().revision() == 0);
		assertThat(this.rings.isLost()).isTrue();
		assertThat(this.router.ring()).isEqualTo(ring("first"));
		this.rings.replace(this.router.topology(), ring("next"));
		assertThat(this.router.ring()).isEqualTo(ring("next"));
		assertThat(this.rings.isLost()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void anotherRingIsFollowedAtTheSameOrALowerRevision(int revisionsBack) {
		this.stored = new Entry(KEY, ring("other").encode(), this.router.topology().revision() - revisionsBack, null);
		this.rings.refresh();
		await().until(() -> this.router.ring().equals(ring("other")));
		this.rings.replace(this.router.topology(), ring("next"));
		assertThat(this.router.ring()).isEqualTo(ring("next"));
	}

	@Test
	void aRingThatWasDerivedFromAReplacedOneIsNotStored() {
		GatewayTopology first = this.router.topology();
		this.rings.replace(first, ring("next"));
		this.rings.replace(first, ring("late"));
		assertThat(this.router.ring()).isEqualTo(ring("next"));
	}

	private static GatewayRing ring(String member) {
		return GatewayRing.of(Map.of(member, 100), Set.of(), Set.of());
	}

	private CoordinationStore storeThatRespondsImmediately() {
		return ProxyFactory.getProxy(CoordinationStore.class, (MethodInterceptor) (call) -> {
			if (call.getArguments()[0] instanceof Transaction transaction) {
				return CompletableFuture.completedFuture(commit(transaction));
			}
			return CompletableFuture.completedFuture(this.stored);
		});
	}

	private CommitResult commit(Transaction transaction) {
		Compare current = new Compare(KEY, (this.stored != null) ? this.stored.revision() : 0);
		if (!transaction.compares().stream().allMatch(current::equals)) {
			return new CommitResult(false, this.revision);
		}
		Operation.Put put = (Operation.Put) transaction.operations().get(0);
		this.stored = new Entry(KEY, put.value(), ++this.revision, null);
		return new CommitResult(true, this.revision);
	}

}
