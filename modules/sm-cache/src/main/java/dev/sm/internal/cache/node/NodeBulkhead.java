package dev.sm.internal.cache.node;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.HealthSettings;

/**
 * Decides whether an operation may be sent to a node. It refuses while the node's
 * {@link CircuitBreaker} is open, or too many operations are in flight. That limit only
 * keeps waiting operations from filling the heap. Thread-safe; it takes no lock while the
 * node is healthy.
 */
public final class NodeBulkhead {

	private final AtomicInteger inFlight = new AtomicInteger();

	private final CircuitBreaker circuit;

	private final long timeoutNanos;

	private final int maxInFlight;

	private final LongSupplier clock;

	/** Whether {@link NodeProbes} has a probe loop running for the node. */
	private boolean probing;

	/** A copy of the circuit breaker's state, which can be read without the lock. */
	private volatile boolean open;

	/** Whether failures were counted. Only then does a success need the lock. */
	private volatile boolean failing;

	private volatile long respondedAtNanos;

	private volatile String lastError = "";

	/**
	 * @param timeoutNanos the timeout of an operation in nanoseconds
	 * @param clock returns nanoseconds
	 */
	public NodeBulkhead(HealthSettings settings, long timeoutNanos, LongSupplier clock) {
		this.circuit = new CircuitBreaker(settings);
		this.timeoutNanos = timeoutNanos;
		this.maxInFlight = settings.maxInFlight();
		this.clock = clock;
		this.respondedAtNanos = clock.getAsLong();
	}

	/** Whether the circuit breaker is open. */
	public boolean open() {
		return this.open;
	}

	/**
	 * Acquires a permit for one operation, without waiting. The caller must return it
	 * with {@link #releasePermission()}.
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

	/** Releases the permit of an operation that can no longer have an effect. */
	public void releasePermission() {
		this.inFlight.decrementAndGet();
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
	public void onSuccess(long nowNanos) {
		this.respondedAtNanos = nowNanos;
		if (this.failing) {
			synchronized (this) {
				this.circuit.onSuccess();
				this.failing = this.circuit.failures() > 0;
			}
		}
	}

	/**
	 * Records that this node has responded for a key that is moving to another node.
	 * <p>
	 * Guarantee C5: the operation is attributed to this node. A failure of the key's new
	 * node would otherwise open this node's circuit breaker, and make the keys that do
	 * not move unavailable.
	 */
	public void onResponseAsOldNode() {
		onSuccess(this.clock.getAsLong());
	}

	/**
	 * Whether the node has responded to any operation since the given time. If so, the
	 * failure of an operation that began at that time does not mean that the node is
	 * down. It may just have timed out at the end of a long queue.
	 */
	public boolean respondedSince(long sinceNanos) {
		return this.respondedAtNanos - sinceNanos > 0;
	}

	/**
	 * Records the failure of an operation.
	 * @param why the error of the node, or that it did not respond
	 * @return whether this opened the circuit breaker
	 */
	public synchronized boolean onError(String why, long nowNanos) {
		this.lastError = why;
		this.failing = true;
		boolean opened = this.circuit.recordFailure(nowNanos);
		this.open = this.circuit.state() != CircuitBreaker.State.CLOSED;
		return opened;
	}

	/** Records the error of the last probe. */
	void onProbeError(String why) {
		this.lastError = why;
	}

	/**
	 * Whether the caller must start a probe loop, because the circuit breaker is open and
	 * no loop is running yet.
	 */
	synchronized boolean tryStartProbing() {
		boolean first = this.open && !this.probing;
		this.probing |= this.open;
		return first;
	}

	/** Whether the probe loop must go on. If not, the loop counts as ended. */
	synchronized boolean continueProbing() {
		this.probing = this.open;
		return this.open;
	}

	/** Whether a probe is due. If so, the caller must send it and report its result. */
	synchronized boolean tick(long nowNanos) {
		return this.circuit.tick(nowNanos);
	}

	/**
	 * Records the result of a probe. It only counts as a success if it took at most half
	 * the timeout, because operations on a slower node would soon time out again.
	 * @return whether this has closed the circuit breaker
	 */
	synchronized boolean recordProbe(boolean responded, long durationNanos, long nowNanos) {
		boolean wasOpen = this.open;
		this.circuit.recordProbe(responded && durationNanos <= this.timeoutNanos / 2, nowNanos);
		this.open = this.circuit.state() != CircuitBreaker.State.CLOSED;
		this.failing = this.circuit.failures() > 0;
		return wasOpen && !this.open;
	}

	/** Returns when to check next whether to probe the node. */
	synchronized long wakeUpAtNanos() {
		return this.circuit.wakeUpAtNanos();
	}

}
