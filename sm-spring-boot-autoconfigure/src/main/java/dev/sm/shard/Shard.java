package dev.sm.shard;

import org.jspecify.annotations.Nullable;

/**
 * Shard that this participant owns, at one epoch. If the participant loses a shard and
 * gets it again, it receives a new instance with a higher epoch, and the old one is never
 * held again. Implementations are thread-safe.
 */
public interface Shard {

	/**
	 * Returns the id of the shard within its service.
	 * @return the id
	 */
	String id();

	/**
	 * Returns the service that the shard belongs to.
	 * @return the name of the service
	 */
	String service();

	/**
	 * Returns the task of the shard from its spec.
	 * @return the opaque payload of the spec, or {@code null}
	 */
	@Nullable String task();

	/**
	 * Returns the fencing token of this ownership, which is larger than that of every
	 * earlier owner.
	 * @return the epoch; 0 while the shard is only prepared
	 */
	long epoch();

	/**
	 * Whether this participant currently holds the shard. The caller may be paused
	 * between this check and its next action. If an action must not happen twice, check
	 * {@link #epoch()} where it takes effect.
	 * @return whether it is held
	 */
	boolean held();

	/**
	 * Throws an exception unless the shard is held.
	 * @throws ShardNotHeldException if it is not held
	 */
	default void requireHeld() {
		if (!held()) {
			throw new ShardNotHeldException(service(), id(), epoch());
		}
	}

}
