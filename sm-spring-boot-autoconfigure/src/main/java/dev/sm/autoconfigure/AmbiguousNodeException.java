package dev.sm.autoconfigure;

import java.util.List;

import dev.sm.internal.operations.diagnostics.StartFailureException;

/** Thrown when several beans define the address of one node. */
@SuppressWarnings("serial")
final class AmbiguousNodeException extends StartFailureException {

	AmbiguousNodeException(String pool, String node, List<String> beans) {
		super("The node '" + node + "' of the pool '" + pool + "' has several connection details: the beans '"
				+ String.join("' and '", beans) + "'.",
				"Keep one of the beans '" + String.join("' and '", beans)
						+ "', or let each return a different 'getNode()' or 'getPool()'.",
				null);
	}

}
