package dev.sm.internal.job;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/** Thrown for a {@code @ShardScheduled} method that cannot work. */
@SuppressWarnings("serial")
public final class InvalidJobException extends IllegalStateException {

	InvalidJobException(Method method, String reason) {
		this(method, reason, null);
	}

	InvalidJobException(Method method, String reason, @Nullable Throwable cause) {
		super("@ShardScheduled method '" + ClassUtils.getQualifiedMethodName(method) + "' " + reason, cause);
	}

}
