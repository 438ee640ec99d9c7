package dev.sm.event;

/**
 * Event published when sm stops using a node of the cache because it fails, or uses it
 * again. Its circuit breaker is then said to open or to close. Immutable.
 *
 * @param pool the name of the pool
 * @param node the id of the node
 * @param kind the kind of the change
 */
public record NodeEvent(String pool, String node, Kind kind) implements SmEvent {

	/** Kind of a change. */
	public enum Kind {

		/** The node's circuit breaker has opened after too many failures. */
		OPENED,

		/** The node's circuit breaker has closed, because the node responds again. */
		CLOSED

	}

}
