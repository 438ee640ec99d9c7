package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a node does not respond, because it is down, unreachable or too slow. It is
 * unknown whether the command was executed, unless no connection was ever established.
 */
@SuppressWarnings("serial")
public class NodeUnavailableException extends NodeException {

	public NodeUnavailableException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
