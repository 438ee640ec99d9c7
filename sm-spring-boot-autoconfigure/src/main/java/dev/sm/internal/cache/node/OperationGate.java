package dev.sm.internal.cache.node;

import java.util.HashMap;
import java.util.Map;

/**
 * Gate for a node's native operations. It is closed while the node ends their
 * connections, so that none is interrupted. A thread that is inside may enter again.
 * Thread-safe.
 */
public final class OperationGate {

	private final Map<Thread, Integer> inside = new HashMap<>();

	private boolean closed;

	/** Enters, unless the gate is closed. */
	public synchronized boolean enter() {
		Thread thread = Thread.currentThread();
		if (this.closed && !this.inside.containsKey(thread)) {
			return false;
		}
		this.inside.merge(thread, 1, Integer::sum);
		return true;
	}

	/** Leaves after {@link #enter()} has returned true. */
	public synchronized void leave() {
		this.inside.computeIfPresent(Thread.currentThread(), (thread, times) -> (times > 1) ? times - 1 : null);
	}

	/** Lets no one in. */
	public synchronized boolean close() {
		this.closed = true;
		return this.inside.isEmpty();
	}

	public synchronized void open() {
		this.closed = false;
	}

}
