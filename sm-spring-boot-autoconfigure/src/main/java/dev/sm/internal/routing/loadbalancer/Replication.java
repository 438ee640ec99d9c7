package dev.sm.internal.routing.loadbalancer;

import java.time.Duration;

/**
 * Settings for idempotent requests that are sent to several instances of a service.
 * Immutable.
 *
 * @param mode the number of instances that must respond
 * @param replicas the number of instances for a key: 1 or more
 * @param hedgeBudget the maximum share of additional requests that reduce latency: 0 to 1
 * @param timeout the timeout for all attempts together, more than 0
 */
public record Replication(Mode mode, int replicas, double hedgeBudget, Duration timeout) {

	/** Settings of a service that uses one instance per key. */
	public static final Replication NONE = new Replication(Mode.OWNER, 1, 0, Duration.ofSeconds(1));

	/** Number of instances that must respond. */
	public enum Mode {

		/** The key's own instance, or the next one if it fails. */
		OWNER,

		/**
		 * One of several, tried one after the other: the next one if an instance fails or
		 * takes longer than most requests to the service.
		 */
		FIRST,

		/** More than half of several, in parallel. */
		MAJORITY,

		/** All of several, in parallel. */
		ALL

	}

	int needed(int instances) {
		return switch (this.mode) {
			case OWNER, FIRST -> 1;
			case MAJORITY -> instances / 2 + 1;
			case ALL -> instances;
		};
	}

	boolean asksAtOnce() {
		return this.mode == Mode.MAJORITY || this.mode == Mode.ALL;
	}

}
