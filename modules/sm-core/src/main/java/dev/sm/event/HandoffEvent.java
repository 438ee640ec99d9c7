package dev.sm.event;

import org.jspecify.annotations.Nullable;

/**
 * Event published when a shard moves from one instance to another, which is called a
 * handoff. Only the controller, the instance that assigns the shards, publishes it.
 * Immutable.
 *
 * @param service the service of the shard
 * @param shard its id
 * @param from the participant that owned it
 * @param to the participant that owns it now, or {@code null} if none does yet
 * @param kind the stage of the handoff
 */
public record HandoffEvent(String service, String shard, String from, @Nullable String to,
		Kind kind) implements SmEvent {

	/** Stage of a handoff. */
	public enum Kind {

		/** The owner has been ordered to drop the shard. */
		STARTED,

		/** Another participant owns the shard, and its handler has added it. */
		ENDED,

		/**
		 * The handoff was cancelled: the shard stays or was removed, or the controller
		 * has changed.
		 */
		CANCELLED

	}

}
