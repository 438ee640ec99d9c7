package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/**
 * Description of how a participant hands shards over, which it publishes in its
 * registration.
 *
 * @param prepares whether it has something to do before it gets a shard
 * @param stateSource where and how next owners can ask for the state of its shards, or
 * {@code null}; contains a secret
 * @param keeps what its shards have in memory
 * @param storedCount the number of fixed shards of the states in the state store at its
 * start, or 0
 */
public record HandoffSupport(boolean prepares, @Nullable String stateSource, Keeps keeps, int storedCount) {

	/** A participant that prepares shards, and offers no state before a drop. */
	public static final HandoffSupport DEFAULT = new HandoffSupport(true, null);

	public HandoffSupport(boolean prepares, @Nullable String stateSource) {
		this(prepares, stateSource, Keeps.NOTHING, 0);
	}

	@Override
	public String toString() {
		return "prepares: " + this.prepares + ", offers state: " + (this.stateSource != null);
	}

	/** Kind of state, which decides whether the number of fixed shards can change. */
	public enum Keeps {

		NOTHING,

		/** Values by key, which can follow their keys to other shards. */
		KEYED,

		/** A handler's own state, which sm cannot split. */
		WHOLE

	}

}
