package dev.sm.internal.cache;

import java.util.Map;

import dev.sm.event.MigrationPhase;

/**
 * Listener for the results of the commands that pools send to nodes, used for metrics.
 * Called on the thread that receives the response; implementations must be thread-safe,
 * must not block and must not throw.
 */
@FunctionalInterface
public interface CacheListener {

	/** A listener that does nothing. */
	CacheListener NONE = (pool, node, operation, outcome, nanos) -> {
	};

	/**
	 * Called when a command has ended.
	 * @param operation the operation, such as {@code get}
	 * @param nanos its duration in nanoseconds
	 */
	void onCommand(String pool, String node, String operation, Outcome outcome, long nanos);

	/** Called when the state of a node changes, or when a node is repaired. */
	default void onEvent(String pool, String node, Event event) {
	}

	/**
	 * Called when a pool enters another step of a migration, or uses other weights.
	 * @param step the step, as in the pool's status; {@code STABLE} if no migration is
	 * running
	 * @param weights the weights of its nodes; during a migration, the target weights
	 * @param aborted whether the migration has been aborted
	 */
	default void onStep(String pool, long migration, MigrationPhase step, Map<String, Integer> weights,
			boolean aborted) {
	}

	/** Something that has happened to a node. */
	enum Event {

		/** The node's circuit breaker has opened after too many failures. */
		OPENED,

		/** The node has recovered, and its circuit breaker has closed. */
		CLOSED,

		/**
		 * A read was sent to the node because another node of a replicated pool was slow.
		 */
		HEDGED,

		/** The node has missed a write or an eviction. */
		MISSED,

		/** Keys of missed writes were removed from the node. */
		REPLAYED,

		/** The node lacked a value, which was copied from another node. */
		REPAIRED,

		/** The node received a value before reads are sent to it again. */
		WARMED,

		/**
		 * The node had a value that this version of the application cannot decode, so the
		 * value is loaded again.
		 */
		UNREADABLE,

		/**
		 * A caller has stopped waiting for the load of one of the node's keys, and loads
		 * for itself.
		 */
		UNSHARED

	}

	/** Outcome of a command. */
	enum Outcome {

		/** The node executed it. */
		SUCCESS,

		/** The node did not respond. */
		UNAVAILABLE,

		/** The node has seen a higher epoch. */
		STALE_EPOCH,

		/** The node responded with an error. */
		ERROR,

		/**
		 * The command was not sent: the circuit breaker is open, or too many commands are
		 * in flight.
		 */
		REFUSED

	}

}
