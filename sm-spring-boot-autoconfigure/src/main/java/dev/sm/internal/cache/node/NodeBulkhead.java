package dev.sm.internal.cache.node;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.HealthSettings;

/**
 * Bulkhead of a node: it rejects operations while the circuit breaker is open. Otherwise
 * they wait for the node up to their timeout; the limit on their number only protects the
 * heap. Thread-safe; costs only a counter while the node responds.
 */
public final class NodeBulkhead {

	private final AtomicInteger inFlight = new AtomicInteger();

	private final CircuitBreaker circuit;

	private final long timeout;

	private final int maxInFlight;

	private boolean watched;

	private volatile boolean open;

	private volatile boolean failing;

	private volatile long respondedAt;

	private volatile String lastError = "";

	/**
	 * @param timeout the timeout of an operation in nanoseconds
	 * @param clock returns nanoseconds
	 */
	public NodeBulkhead(HealthSettings settings, long timeout, LongSupplier clock) {
		this.circuit = new CircuitBreaker(settings);
		this.timeout = timeout;
		this.maxInFlight = settings.maxInFlight();
		this.respondedAt = clock.getAsLong();
	}

	/** Whether the circuit breaker is open. */
	public boolean open() {
		return this.open;
	}

	/**
	 * Acquires the permission for an operation, which {@link #releasePermission()}
	 * returns.
	 * @return whether it may be sent
	 */
	public boolean tryAcquirePermission() {
		if (this.open) {
			return false;
		}
		if (this.inFlight.incrementAndGet() <= this.maxInFlight) {
			return true;
		}
		this.inFlight.decrementAndGet();
		return false;
	}

	/**
	 * Releases the permission of an operation that can no longer have an effect on the
	 * node.
	 */
	public void releasePermission() {
		this.inFlight.decrementAndGet();
	}

	/** Returns the number of operations in flight to the node. */
	public int inFlight() {
		return this.inFlight.get();
	}

	/** Returns the reason why operations are currently rejected. */
	public String reason() {
		return this.open
				? failures() + " operations in a row failed (last error: " + this.lastError
						+ "); probing until it recovers"
				: this.maxInFlight + " operations are already in flight ('health.max-in-flight')";
	}

	private synchronized int failures() {
		return this.circuit.failures();
	}

	/** Records the success of an operation. */
	public void onSuccess(long now) {
		this.respondedAt = now;
		if (this.failing) {
			synchronized (this) {
				this.circuit.onSuccess();
				this.failing = this.circuit.failures() > 0;
			}
		}
	}

	/**
	 * Whether the node has responded to any operation after a point in time. An operation
	 * that began before and failed says nothing about the node: it was at the end of a
	 * long queue, for example.
	 */
	public boolean respondedSince(long time) {
		return this.respondedAt - time > 0;
	}

	/**
	 * Records the failure of an operation.
	 * @param why the error of the node, or that it did not respond
	 * @return whether this opened the circuit breaker
	 */
	public synchronized boolean onError(String why, long now) {
		this.lastError = why;
		this.failing = true;
		boolean opened = this.circuit.failed(now);
		this.open = this.circuit.state() != CircuitBreaker.State.CLOSED;
		return opened;
	}

	/** Records the error of the last probe. */
	void onProbeError(String why) {
		this.lastError = why;
	}

	/** Whether to start probing the node; returns {@code true} only once. */
	synchronized boolean watch() {
		boolean first = this.open && !this.watched;
		this.watched |= this.open;
		return first;
	}

	/** Whether to continue to probe the node. */
	synchronized boolean watched() {
		this.watched = this.open;
		return this.open;
	}

	/** Whether to probe the node now. */
	synchronized boolean tick(long now) {
		return this.circuit.tick(now);
	}

	/**
	 * Records the result of a probe.
	 * @return whether this has closed the circuit breaker
	 */
	synchronized boolean probed(boolean responded, long took, long now) {
		boolean wasOpen = this.open;
		this.circuit.probed(responded && took <= this.timeout / 2, now);
		this.open = this.circuit.state() != CircuitBreaker.State.CLOSED;
		this.failing = this.circuit.failures() > 0;
		return wasOpen && !this.open;
	}

	/** Returns when to check next whether to probe the node. */
	synchronized long wakeUpAt() {
		return this.circuit.wakeUpAt();
	}

}
