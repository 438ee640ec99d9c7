package dev.sm.internal.routing;

import java.lang.reflect.Method;

import org.springframework.util.ClassUtils;

/** Exception for a {@link dev.sm.routing.web.ShardKey} that cannot work. */
@SuppressWarnings("serial")
public final class InvalidShardKeyException extends IllegalStateException {

	public InvalidShardKeyException(Method method, String problem) {
		super("@ShardKey of " + ClassUtils.getQualifiedMethodName(method) + " " + problem);
	}

	public InvalidShardKeyException(Method method, String problem, String action) {
		this(method, problem + ". " + action);
	}

}
