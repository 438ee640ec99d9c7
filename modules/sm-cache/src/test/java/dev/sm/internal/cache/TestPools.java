package dev.sm.internal.cache;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.storage.NodeFactory;

/**
 * Makes pools for tests.
 */
public final class TestPools {

	private TestPools() {
	}

	/** The settings of a pool {@code p} with one node per URL: n1, n2, ... */
	public static PoolSettings settings(List<String> urls, UnaryOperator<PoolSettingsBuilder> change) {
		PoolSettingsBuilder builder = PoolSettingsBuilder.named("p");
		for (int i = 0; i < urls.size(); i++) {
			builder.node(NodeSettingsBuilder.of("n" + (i + 1), urls.get(i), 100).index(i));
		}
		return change.apply(builder).build();
	}

	public static PoolSettings memory(int nodes, UnaryOperator<PoolSettingsBuilder> change) {
		return settings(Collections.nCopies(nodes, "memory:"), change);
	}

	public static PoolSettings memory(int nodes) {
		return memory(nodes, UnaryOperator.identity());
	}

	public static PoolsBuilder builder(NodeFactory... factories) {
		return new PoolsBuilder().nodeFactories(List.of(factories));
	}

	public static Pools open(PoolSettings settings, NodeFactory... factories) {
		return builder(factories).pools(List.of(settings)).build();
	}

	/** Never keeps operations from a node. */
	public static NodeBulkhead permissiveBulkhead() {
		return new NodeBulkhead(
				new HealthSettings(Integer.MAX_VALUE, Duration.ofDays(1), Duration.ofDays(1), Integer.MAX_VALUE),
				Long.MAX_VALUE, () -> 0);
	}

	/** A key that is placed on a node. */
	public static String keyOn(ShardedTemplate template, String node) {
		return keyOn(template, node, 0);
	}

	/** A key that is placed on a node, another one for another number. */
	public static String keyOn(ShardedTemplate template, String node, int number) {
		int found = 0;
		for (int i = 0; i < 100_000; i++) {
			String key = "key-" + i;
			if (template.nodeFor(key).equals(node) && found++ == number) {
				return key;
			}
		}
		throw new IllegalStateException("no key for " + node);
	}

}
