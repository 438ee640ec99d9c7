package dev.sm.internal.cache.bootstrap;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

import dev.sm.cache.CacheCodec;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NodeDecorator;
import dev.sm.storage.NodeFactory;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators that all pools of an application share.
 *
 * @param nodeFactories the factories of nodes; the first that supports a URL's scheme is
 * used
 * @param algorithms the application's own continuum algorithms
 * @param nearCaches the factory of near caches, or {@code null} without Caffeine
 * @param loadExecutor runs the loaders of asynchronous loads
 * @param zone the zone of this instance, which replicated pools prefer for reads
 * @param clock returns nanoseconds and never goes back
 */
public record PoolComponents(List<NodeFactory> nodeFactories, List<ContinuumAlgorithm> algorithms, CacheCodec codec,
		CacheListener listener, NearCache.@Nullable Factory nearCaches, NodeDecorator decorator, Executor loadExecutor,
		@Nullable String zone, LongSupplier clock) {

}
