package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a node fails to execute a command. Messages name the node by its id, never
 * by a URL with secrets.
 */
@SuppressWarnings("serial")
public class NodeException extends RuntimeException {

	public NodeException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
