package dev.sm.internal.storage;

import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Exceptions that read the same for every type of node.
 */
public final class NodeErrors {

	private NodeErrors() {
	}

	public static NodeUnavailableException closed(String node) {
		return new NodeUnavailableException("node '" + node + "' is closed", null);
	}

	public static NodeCommandException unsupported(String node, NodeCommand<?> command) {
		return new NodeCommandException("node '" + node + "' cannot execute " + command.getClass().getSimpleName(),
				null);
	}

	public static NodeCommandException unknownCursor(String node, String cursor, @Nullable Exception cause) {
		return new NodeCommandException(
				"node '" + node + "': '" + cursor + "' must be a cursor that this type of node returned", cause);
	}

}
