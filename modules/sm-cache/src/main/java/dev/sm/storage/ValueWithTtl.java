package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Value with its remaining TTL. The array is not copied.
 *
 * @param value the value, or {@code null} if the key is absent
 * @param remaining the remaining TTL in milliseconds by the node's clock, or
 * {@link KeyCopy#NEVER} if the value does not expire or the key is absent
 */
public record ValueWithTtl(byte @Nullable [] value, long remaining) {

	/** The result for an absent key. */
	public static final ValueWithTtl ABSENT = new ValueWithTtl(null, KeyCopy.NEVER);

}
