package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeSize;

/**
 * Utility that measures how much the nodes of a pool hold, in parallel and with a short
 * timeout.
 */
final class NodeSizes {

	private static final Duration PATIENCE = Duration.ofSeconds(5);

	private NodeSizes() {
	}

	/**
	 * Measures nodes.
	 * @param prefix the prefix of the pool's keys
	 * @return the sizes that were returned in time, by node id
	 */
	static Map<String, NodeSize> ask(List<PoolNode> nodes, byte[] prefix) {
		Map<String, NodeSize> sizes = new ConcurrentHashMap<>();
		List<CompletableFuture<?>> asked = new ArrayList<>();
		for (PoolNode node : nodes) {
			asked.add(node.send(new MigrationCommand.Measure(prefix), null)
				.handle((size, failure) -> (size != null) ? sizes.put(node.id(), size) : null));
		}
		try {
			CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
				.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (TimeoutException | ExecutionException ex) {
			return Map.copyOf(sizes);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return Map.copyOf(sizes);
	}

}
