package dev.sm.internal.backplane.cache;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;

import com.github.benmanes.caffeine.cache.Cache;
import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.aop.support.AopUtils;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.util.ReflectionUtils;

/**
 * Stands for Caffeine's own cache in {@code getNativeCache()}, and warns if the
 * application changes it or lists its keys. Neither sees the other instances, and sm
 * cannot tell which of their keys were meant. Thread-safe.
 */
final class NativeCacheProxy implements InvocationHandler {

	private static final Set<String> LOCAL_METHODS = Set.of("asMap", "invalidate", "invalidateAll", "put", "putAll");

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(NativeCacheProxy.class));

	private final CaffeineCache target;

	private NativeCacheProxy(CaffeineCache target) {
		this.target = target;
	}

	@SuppressWarnings("unchecked")
	static Cache<Object, Object> of(CaffeineCache target) {
		return (Cache<Object, Object>) Proxy.newProxyInstance(Cache.class.getClassLoader(),
				new Class<?>[] { Cache.class }, new NativeCacheProxy(target));
	}

	static boolean isProxy(Object cache) {
		return Proxy.isProxyClass(cache.getClass()) && Proxy.getInvocationHandler(cache) instanceof NativeCacheProxy;
	}

	@Override
	@SuppressWarnings("ReferenceEquality")
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object[] arguments) throws Throwable {
		if (LOCAL_METHODS.contains(method.getName())) {
			this.logger.atLevel(Level.WARN, method.getName())
				.log("The application calls getNativeCache().{}() on the cache '{}', which sees only this instance. If that serves to evict, other instances keep their old values. Call evict(key) or clear() on Spring's Cache instead",
						method.getName(), this.target.getName());
		}
		if (ReflectionUtils.isEqualsMethod(method)) {
			return proxy == arguments[0];
		}
		return AopUtils.invokeJoinpointUsingReflection(this.target.getNativeCache(), method, arguments);
	}

}
