package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/**
 * Description of how a participant hands shards over, which it publishes in its
 * registration.
 *
 * @param prepares whether it has something to do before it gets a shard
 * @param stateSource where and how next owners can ask for the state of its shards, or
 * {@code null}; contains a secret
 */
public record HandoffSupport(boolean prepares, @Nullable String stateSource) {

	/** A participant that prepares shards, and offers no state before a drop. */
	public static final HandoffSupport DEFAULT = new HandoffSupport(true, null);

	@Override
	public String toString() {
		return "prepares: " + this.prepares + ", offers state: " + (this.stateSource != null);
	}

}
