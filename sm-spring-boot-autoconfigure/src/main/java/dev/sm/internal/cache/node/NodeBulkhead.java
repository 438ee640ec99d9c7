package dev.sm.internal.cache.node;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.HealthSettings;

/**
 * Bulkhead of a node: it rejects operations while the circuit breaker is open, or when
 * too many are in flight. So a slow node blocks only a few threads, and the others can
 * serve the keys of other nodes. Thread-safe; costs only a counter while the node
 * responds.
 */
public final class NodeBulkhead {

	/** The divisor of the maximum in flight for a slow node. */
	private static final int SLOW_DIVISOR = 16;

	/**
	 * The response time that always counts as slow, whatever the timeout.
	 */
	private static final Duration SLOW_RESPONSE = Duration.ofMillis(500);

	private final AtomicInteger inFlight = new AtomicInteger();

	private final CircuitBreaker circuit;

	private final LongSupplier clock;

	private final long timeout;

	private final long slow;

	private final int maxWhileSlow;

	private final int maxInFlight;

	private boolean watched;

	private volatile boolean open;

	private volatile boolean failing;

	private volatile long respondedAt;

	private volatile long crowdedAt;

	private volatile boolean crowded;

	private volatile boolean lastWasSlow;

	private volatile String lastError = "";

	/**
	 * @param timeout the timeout of an operation in nanoseconds; a quarter of it, or half
	 * a second, counts as slow
	 * @param clock returns nanoseconds
	 */
	public NodeBulkhead(HealthSettings settings, long timeout, LongSupplier clock) {
		this.circuit = new CircuitBreaker(settings);
		this.clock = clock;
		this.timeout = timeout;
		this.slow = Math.min(SLOW_RESPONSE.toNanos(), timeout / 4);
		this.maxInFlight = settings.maxInFlight();
		this.maxWhileSlow = Math.max(1, this.maxInFlight / SLOW_DIVISOR);
		long now = clock.getAsLong();
		this.respondedAt = now;
		this.crowdedAt = now;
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
		int now = this.inFlight.incrementAndGet();
		if (now <= this.maxWhileSlow || acceptsMore(now)) {
			return true;
		}
		this.inFlight.decrementAndGet();
		return false;
	}

	private boolean acceptsMore(int operations) {
		long now = this.clock.getAsLong();
		if (!this.crowded) {
			this.crowdedAt = now;
			this.crowded = true;
		}
		boolean silent = now - this.respondedAt > this.slow && now - this.crowdedAt > this.slow;
		return operations <= this.maxInFlight && !silent && !this.lastWasSlow;
	}

	/**
	 * Releases the permission of an operation that can no longer have an effect on the
	 * node.
	 */
	public void releasePermission() {
		if (this.inFlight.decrementAndGet() < this.maxWhileSlow && this.crowded) {
			this.crowded = false;
		}
	}

	/** Returns the number of operations in flight to the node. */
	public int inFlight() {
		return this.inFlight.get();
	}

	/** Returns the reason why operations are currently rejected. */
	public String reason() {
		return this.open ? failures() + " operations in a row failed (last error: " + this.lastError
				+ "); probing until it recovers" : this.inFlight.get() + " operations are already in flight";
	}

	private synchronized int failures() {
		return this.circuit.failures();
	}

	/** Records the success of an operation. */
	public void onSuccess(long took, long now) {
		this.respondedAt = now;
		boolean late = took > this.slow;
		if (late != this.lastWasSlow) {
			this.lastWasSlow = late;
		}
		if (this.failing) {
			synchronized (this) {
				this.circuit.onSuccess();
				this.failing = this.circuit.failures() > 0;
			}
		}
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
