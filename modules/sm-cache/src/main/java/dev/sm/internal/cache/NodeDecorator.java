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
	 * @return the decorated node, which is a {@link dev.sm.storage.TrackingStorage} if
	 * the given one is
	 */
	NodeStorage decorate(String pool, String node, Duration timeout, NodeStorage storage);

}
