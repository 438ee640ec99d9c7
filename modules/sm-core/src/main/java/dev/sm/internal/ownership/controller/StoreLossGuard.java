package dev.sm.internal.ownership.controller;

import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Prevents two owners after the store has lost its data, because it was cleared or
 * restored from a backup. Instances whose sessions were lost keep their shards until they
 * miss a renewal, although the store shows these shards as free. So the controller
 * assigns nothing for one session TTL after it has detected the loss.
 * <p>
 * Usually the epoch counter reveals a loss: it is absent or too low, although this
 * instance or a registered one has seen an epoch. If no epoch is known, an absent counter
 * still means a loss if the store has just lost this instance's session, or if this
 * instance has used the store before and the number of shards is missing. None of this
 * applies to the very first start, which is therefore not delayed.
 */
final class StoreLossGuard {

	private final ServiceState state;

	private long ttlNanos;

	private boolean afterLoss;

	/** How many sessions this instance has had. */
	private int sessions;

	private @Nullable Long detectedAtNanos;

	StoreLossGuard(ServiceState state) {
		this.state = state;
	}

	/**
	 * Called when this instance has a new session.
	 * @param ttlNanos the TTL of sessions, in nanoseconds
	 * @param afterLoss whether the store has just lost a session of this instance
	 */
	void begin(long ttlNanos, boolean afterLoss) {
		this.ttlNanos = ttlNanos;
		this.afterLoss = afterLoss;
		this.sessions++;
		this.detectedAtNanos = null;
	}

	/**
	 * Whether no shards may be assigned yet, because an instance may still hold shards
	 * that the store has lost. The first call after a loss starts the wait.
	 */
	boolean updateAndCheckWait(long nowNanos) {
		if (!isLost()) {
			this.detectedAtNanos = null;
			return false;
		}
		if (this.detectedAtNanos == null) {
			this.detectedAtNanos = nowNanos;
		}
		return nowNanos - this.detectedAtNanos - this.ttlNanos < 0;
	}

	/**
	 * Whether data was lost, and {@link #updateAndCheckWait} has not yet started the
	 * wait.
	 */
	boolean isNewLoss() {
		return this.detectedAtNanos == null && isLost();
	}

	private boolean isLost() {
		Long counter = this.state.epoch();
		boolean emptied = !this.state.requested().isCountStored() && (this.state.count() != null || this.sessions > 1);
		return (counter != null) ? this.state.highestEpoch() > counter
				: this.afterLoss || emptied || this.state.highestEpoch() > 0;
	}

	void wake(NextDeadline wakeUp) {
		if (this.detectedAtNanos != null) {
			wakeUp.at(this.detectedAtNanos + this.ttlNanos);
		}
	}

}
