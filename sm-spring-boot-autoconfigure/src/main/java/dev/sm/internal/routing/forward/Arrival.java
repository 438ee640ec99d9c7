package dev.sm.internal.routing.forward;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Request that another instance has forwarded to this one. Until this instance accepts
 * it, the other one keeps the body, and can forward the request to another owner.
 */
public final class Arrival {

	private final ForwardingInfo forwarding;

	private final Runnable onAccept;

	private final AtomicBoolean accepted = new AtomicBoolean();

	/**
	 * Creates an arrival.
	 * @param onAccept tells the other instance that this one has accepted the request
	 */
	public Arrival(ForwardingInfo forwarding, Runnable onAccept) {
		this.forwarding = forwarding;
		this.onAccept = onAccept;
	}

	ForwardingInfo forwarding() {
		return this.forwarding;
	}

	/** Whether the sender may still wait for an owner with this epoch. */
	boolean isCurrent(long epoch) {
		return this.forwarding.epoch() == epoch && System.currentTimeMillis() <= this.forwarding.expiry();
	}

	/** Accepts the request, so that the other instance sends its body. */
	public void accept() {
		if (this.accepted.compareAndSet(false, true)) {
			this.onAccept.run();
		}
	}

}
