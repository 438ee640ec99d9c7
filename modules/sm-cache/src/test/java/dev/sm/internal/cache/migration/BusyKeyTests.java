package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.cache.MigrationMode;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class BusyKeyTests {

	private static final int WRITES = 20;

	private final AtomicInteger marks = new AtomicInteger();

	private final Set<Integer> marksBeforeScans = ConcurrentHashMap.newKeySet();

	@Test
	void keyThatChangesWhileItIsCopiedIsTriedAgainWithoutAScan() {
		PoolSettings settings = PoolSettingsBuilder.named("p")
			.timeout(Duration.ofSeconds(60))
			.node(NodeSettingsBuilder.of("n1", "busy:", 100))
			.node(NodeSettingsBuilder.of("n2", "memory:", 0))
			.build();
		try (Pools pools = TestPools.builder(new BusyNodes()).pools(List.of(settings)).build()) {
			pools.get("p").increment("visits", 1);
			pools.migrations().begin("p", Map.of("n2", 100), MigrationMode.ACTIVE);
			await().atMost(Duration.ofSeconds(60))
				.until(() -> Long.valueOf(0).equals(pools.migrations().status("p").remaining()));
			assertThat(this.marksBeforeScans).containsOnly(0, WRITES + 1);
			assertThat(pools.get("p").get("visits", Long.class)).isEqualTo(1);
		}
	}

	/** Nodes that say to the first marks that their key has changed. */
	private final class BusyNodes implements NodeFactory {

		@Override
		public Set<String> schemes() {
			return Set.of("busy");
		}

		@Override
		public NodeStorage create(NodeConfig config) {
			ProxyFactory node = new ProxyFactory(new MemoryNodeFactory()
				.create(new NodeConfig(config.id(), "memory:", null, null, config.timeout(), null)));
			node.addAdvice((MethodInterceptor) (call) -> {
				Object command = (call.getArguments().length > 0) ? call.getArguments()[0] : null;
				if (command instanceof MigrationCommand.ScanKeys) {
					BusyKeyTests.this.marksBeforeScans.add(BusyKeyTests.this.marks.get());
				}
				boolean changed = command instanceof MigrationCommand.Mark
						&& BusyKeyTests.this.marks.incrementAndGet() <= WRITES;
				return changed ? CompletableFuture.completedFuture(List.of(false)) : call.proceed();
			});
			return (NodeStorage) node.getProxy();
		}

	}

}
