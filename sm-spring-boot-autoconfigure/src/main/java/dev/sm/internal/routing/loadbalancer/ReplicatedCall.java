package dev.sm.internal.routing.loadbalancer;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.cache.replication.HedgeBudget;

/**
 * State machine of one request that is sent to several instances. Passive: it receives
 * events with the monotonic time, and returns the instances to send the request to next.
 * Not thread-safe.
 */
final class ReplicatedCall {

	/** State of the request. */
	enum State {

		/** The request is in progress. */
		OPEN,

		/** Enough instances have responded. */
		DONE,

		/** Too many instances have failed, or the request has timed out. */
		FAILED

	}

	private final int instances;

	private final int needed;

	private final boolean atOnce;

	private final long hedgeDelay;

	private final long deadline;

	private final HedgeBudget budget;

	private int asked;

	private int answered;

	private int failed;

	private long hedgeAt;

	private State state = State.OPEN;

	/**
	 * Creates the state machine of a request.
	 * @param replication the number of responses that are needed
	 * @param instances the number of available instances, 1 or more
	 * @param hedgeDelay the time without a response after which another instance is tried
	 */
	ReplicatedCall(Replication replication, int instances, long hedgeDelay, HedgeBudget budget, long now) {
		this.instances = instances;
		this.needed = replication.needed(instances);
		this.atOnce = replication.asksAtOnce();
		this.hedgeDelay = hedgeDelay;
		this.deadline = now + replication.timeout().toNanos();
		this.budget = budget;
		this.hedgeAt = now;
	}

	List<Integer> start(long now) {
		this.budget.called();
		List<Integer> ask = new ArrayList<>();
		do {
			ask.add(next(now));
		}
		while (this.atOnce && this.asked < this.instances);
		return ask;
	}

	private int next(long now) {
		this.hedgeAt = now + this.hedgeDelay;
		return this.asked++;
	}

	/** Called when an instance has processed the request. */
	void answered() {
		this.answered++;
		if (this.state == State.OPEN && this.answered >= this.needed) {
			this.state = State.DONE;
		}
	}

	/** Called when an instance has failed in a way that another one may not. */
	List<Integer> failed(long now) {
		this.failed++;
		if (this.state != State.OPEN) {
			return List.of();
		}
		if (this.asked < this.instances) {
			return List.of(next(now));
		}
		if (this.instances - this.failed < this.needed) {
			this.state = State.FAILED;
		}
		return List.of();
	}

	/**
	 * Called when time has passed.
	 * @return the instances to try as well
	 */
	List<Integer> tick(long now) {
		if (this.state == State.OPEN && now - this.deadline >= 0) {
			this.state = State.FAILED;
		}
		boolean late = this.state == State.OPEN && this.asked < this.instances && now - this.hedgeAt >= 0;
		if (late && this.budget.take()) {
			return List.of(next(now));
		}
		if (late) {
			this.hedgeAt = this.deadline;
		}
		return List.of();
	}

	/** Returns when to call {@link #tick(long)} next. */
	long wakeUpAt() {
		return (this.asked < this.instances && this.hedgeAt - this.deadline < 0) ? this.hedgeAt : this.deadline;
	}

	State state() {
		return this.state;
	}

}
