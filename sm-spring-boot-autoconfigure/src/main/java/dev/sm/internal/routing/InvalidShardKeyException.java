package dev.sm.internal.routing;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;

import org.springframework.util.ClassUtils;

/** Exception for a {@link dev.sm.routing.web.ShardKey} that cannot work. */
@SuppressWarnings("serial")
public final class InvalidShardKeyException extends IllegalStateException {

	public InvalidShardKeyException(Executable method, String problem) {
		super("@ShardKey of "
				+ ((method instanceof Method named) ? ClassUtils.getQualifiedMethodName(named) : method.getName()) + " "
				+ problem);
	}

	public InvalidShardKeyException(Executable method, String problem, String action) {
		this(method, problem + ". " + action);
	}

}
