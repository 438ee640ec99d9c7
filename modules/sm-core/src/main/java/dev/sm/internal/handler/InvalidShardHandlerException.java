package dev.sm.internal.handler;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a method of a shard handler has an invalid signature.
 */
@SuppressWarnings("serial")
public class InvalidShardHandlerException extends StartFailureException {

	public InvalidShardHandlerException(Class<?> handlerType, @Nullable String method, String reason) {
		super(problem(handlerType, method, reason), remedy(handlerType, method));
	}

	private static String problem(Class<?> handlerType, @Nullable String method, String reason) {
		String inMethod = (method != null) ? ", method '" + method + "'" : "";
		return sentence("shard handler '" + handlerType.getName() + "'" + inMethod + ": " + reason);
	}

	private static String remedy(Class<?> handlerType, @Nullable String method) {
		String methodOf = (method != null) ? "method '" + method + "' of " : "";
		return "Change " + methodOf + "'" + handlerType.getName() + "'.";
	}

}
