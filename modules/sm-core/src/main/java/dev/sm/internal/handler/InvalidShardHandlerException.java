package dev.sm.internal.handler;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a method of a shard handler has an invalid signature.
 */
@SuppressWarnings("serial")
public class InvalidShardHandlerException extends StartFailureException {

	public InvalidShardHandlerException(Class<?> handlerType, @Nullable String method, String reason) {
		super(sentence("shard handler '" + handlerType.getName() + "'"
				+ ((method != null) ? ", method '" + method + "'" : "") + ": " + reason),
				"Change " + ((method != null) ? "method '" + method + "' of '" : "'") + handlerType.getName() + "'.");
	}

}
