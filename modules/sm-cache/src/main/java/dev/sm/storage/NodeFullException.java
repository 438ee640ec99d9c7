package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a node rejects a write because memory, disk or replicas are missing.
 * Nothing was written; existing values can still be read.
 */
@SuppressWarnings("serial")
public final class NodeFullException extends NodeCommandException {

	public NodeFullException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
