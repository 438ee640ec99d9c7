package dev.sm.internal.cache.node;

import dev.sm.storage.NodeUnavailableException;

/**
 * Thrown when an operation is not sent to a node, usually because its circuit breaker is
 * open, but also if its bulkhead is full. It has no stack trace, which would be costly to
 * create for every operation while a node is down.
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
