package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.cache.PrefixRule;
import dev.sm.internal.cache.command.MultiRequest;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * Target of operations: a single pool.
 *
 * @param rule the prefix rule that chose the pool, or {@code null}
 */
record Target(Pool pool, RequestFactory requests, @Nullable PrefixRule rule) implements OperationRouter {

	@Override
	public Target of(String key) {
		return this;
	}

	@Override
	public <T> MultiCall<Map<String, T>> get(Collection<String> keys, Type type) {
		return call(this.requests.<T>multiGet(keys, type));
	}

	@Override
	public MultiCall<@Nullable Void> set(Map<String, ?> values, @Nullable Duration ttl) {
		return call(this.requests.multiSet(values, ttl));
	}

	@Override
	public MultiCall<Long> delete(Collection<String> keys) {
		return call(this.requests.multiDelete(keys));
	}

	private <R, T> MultiCall<T> call(MultiRequest<R, T> request) {
		return MultiCall.of(this.pool.runner().multi(), request);
	}

	@Override
	public Stream<String> scan(String prefix) {
		return KeyScan.stream(this.pool, this.requests, prefix);
	}

	@Override
	public Target fencedBy(Fence fence) {
		return new Target(this.pool, this.requests.fencedBy(fence), this.rule);
	}

}
