package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a node rejects a command permanently, so that a retry would not help.
 */
@SuppressWarnings("serial")
public class NodeCommandException extends NodeException {

	public NodeCommandException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
