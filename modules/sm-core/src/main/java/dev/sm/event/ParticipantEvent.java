package dev.sm.event;

/**
 * Event published when a participant, that is an instance that can own shards, joins,
 * leaves, begins to give its shards away, or takes shards again. Instances that
 * {@linkplain dev.sm.manager.ShardManager#assignment() follow the whole service} publish
 * it, including the controller. Immutable.
 *
 * @param service the service
 * @param participant its id
 * @param kind the kind of the change
 */
public record ParticipantEvent(String service, String participant, Kind kind) implements SmEvent {

	/** Kind of a change. */
	public enum Kind {

		/** The participant has registered. */
		JOINED,

		/** The participant has deregistered, or its session has expired. */
		LEFT,

		/** The participant hands off all its shards. */
		DRAINING,

		/** The participant takes shards again after a drain. */
		RESUMED

	}

}
