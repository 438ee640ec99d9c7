package dev.sm.cache;

/**
 * Callback that uses the native operations of a node's client.
 *
 * @param <T> the type of the result
 */
@FunctionalInterface
public interface NodeCallback<T> {

	/**
	 * Uses the native operations.
	 * @param key the key as it is stored on the node
	 * @param operations the native operations: a {@code RedisOperations}, a {@code Map},
	 * ...
	 * @return the result
	 */
	T doInNode(String key, Object operations);

}
