package dev.sm.internal.routing.forward;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Request that another instance has forwarded to this one. Until this instance accepts
 * it, the other one keeps the body, and can forward the request to another owner.
 */
public final class Arrival {

	private final ForwardingInfo hop;

	private final Runnable toldAccepted;

	private final AtomicBoolean accepted = new AtomicBoolean();

	/**
	 * Creates an arrival.
	 * @param toldAccepted tells the other instance that this one has accepted the request
	 */
	public Arrival(ForwardingInfo hop, Runnable toldAccepted) {
		this.hop = hop;
		this.toldAccepted = toldAccepted;
	}

	ForwardingInfo hop() {
		return this.hop;
	}

	/** Accepts the request, from which on nobody else executes it. */
	public void accept() {
		if (this.accepted.compareAndSet(false, true)) {
			this.toldAccepted.run();
		}
	}

}
