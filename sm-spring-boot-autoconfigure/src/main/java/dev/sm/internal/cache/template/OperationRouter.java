package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * Router that chooses the pool of an operation: always the same one, or one for each key.
 */
interface OperationRouter {

	/** Returns the pool of a key. */
	Target of(String key);

	<T> MultiCall<Map<String, T>> get(Collection<String> keys, Type type);

	MultiCall<@Nullable Void> set(Map<String, ?> values, @Nullable Duration ttl);

	MultiCall<Long> delete(Collection<String> keys);

	Stream<String> scan(String prefix);

	/** Returns a router for operations that carry an epoch. */
	OperationRouter fencedBy(Fence fence);

}
