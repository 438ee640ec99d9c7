package dev.sm.internal.cache;

import java.time.Duration;

import dev.sm.storage.NodeStorage;

/**
 * Decorator of cache nodes, for observability. Thread-safe.
 */
@FunctionalInterface
public interface NodeDecorator {

	/** A decorator that returns every node as it is. */
	NodeDecorator NONE = (pool, node, timeout, storage) -> storage;

	/**
	 * Decorates a node.
	 * @param pool the name of its pool
	 * @param node the id of the node
	 * @param timeout the pool's timeout for responses
	 * @param storage the node to decorate
	 * @return the decorated node, which is a {@link dev.sm.storage.TrackingStorage} if
	 * the given one is
	 */
	NodeStorage decorate(String pool, String node, Duration timeout, NodeStorage storage);

}
