package dev.sm.internal.cache.node;

import dev.sm.storage.NodeUnavailableException;

/**
 * Thrown when an operation is not sent to a node because its circuit breaker is open. It
 * has no stack trace, because it is thrown for every operation while a node is down, and
 * always from the same place.
 */
@SuppressWarnings("serial")
public final class NodeCircuitOpenException extends NodeUnavailableException {

	public NodeCircuitOpenException(String reason) {
		super("the circuit breaker is open: " + reason, null);
	}

	@Override
	public synchronized Throwable fillInStackTrace() {
		return this;
	}

}
