package dev.sm.internal.handler;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.UUID;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.util.ReflectionUtils;

/**
 * Method of a handler bean, which sm calls with the arguments that it declares.
 */
final class HandlerMethod {

	private final Object bean;

	private final Method method;

	HandlerMethod(Object bean, Method method) {
		ReflectionUtils.makeAccessible(method);
		this.bean = bean;
		this.method = method;
	}

	Method method() {
		return this.method;
	}

	/**
	 * Calls the method.
	 * @param shard the shard, or {@code null} if the method takes none
	 */
	@Nullable Object invoke(@Nullable Shard shard) throws Exception {
		try {
			return this.method.invoke(this.bean, arguments(shard));
		}
		catch (InvocationTargetException ex) {
			ReflectionUtils.rethrowException(ex.getTargetException());
			throw ex; // not reached
		}
	}

	/** The return type, in which the type variables of a superclass are filled in. */
	Type returnType() {
		return GenericTypeResolver.resolveType(this.method.getGenericReturnType(), AopUtils.getTargetClass(this.bean));
	}

	String name() {
		return AopUtils.getTargetClass(this.bean).getName() + "." + this.method.getName();
	}

	private Object[] arguments(@Nullable Shard shard) {
		if (shard == null || this.method.getParameterCount() == 0) {
			return new Object[0];
		}
		Class<?> type = this.method.getParameterTypes()[0];
		return new Object[] { (type == Shard.class) ? shard : id(shard, type) };
	}

	private Object id(Shard shard, Class<?> type) {
		try {
			if (type == String.class) {
				return shard.id();
			}
			if (type == UUID.class) {
				return UUID.fromString(shard.id());
			}
			return Long.valueOf(shard.id());
		}
		catch (IllegalArgumentException ex) {
			throw new IllegalArgumentException(name() + " takes the id as a " + type.getSimpleName() + ", but it is '"
					+ shard.id() + "'. Take a String", ex);
		}
	}

}
