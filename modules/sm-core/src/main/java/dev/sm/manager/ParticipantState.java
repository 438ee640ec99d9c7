package dev.sm.manager;

/**
 * Says whether a participant, that is an instance that can own shards, takes any now.
 */
public enum ParticipantState {

	/** It takes its share of the shards. */
	ACTIVE,

	/** It gives its shards to the others, and gets no new ones. */
	DRAINING,

	/**
	 * Most other participants cannot call it. Until they can, it gives its shards away
	 * and gets no new ones.
	 */
	UNREACHABLE

}
