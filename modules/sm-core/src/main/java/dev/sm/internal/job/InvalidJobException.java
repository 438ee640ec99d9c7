package dev.sm.internal.job;

import java.lang.reflect.Method;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/** Thrown for a {@code @ShardScheduled} method that cannot work. */
@SuppressWarnings("serial")
public final class InvalidJobException extends StartFailureException {

	InvalidJobException(Method method, String reason) {
		this(method, reason, null);
	}

	InvalidJobException(Method method, String reason, @Nullable Throwable cause) {
		super(sentence("@ShardScheduled method '" + ClassUtils.getQualifiedMethodName(method) + "' " + reason),
				"Change the method or its @ShardScheduled.", cause);
	}

}
