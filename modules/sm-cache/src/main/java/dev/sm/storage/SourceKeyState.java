package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * State of a key on its old node: a value, a mark that it has moved, or absent.
 *
 * @param copy the value, or {@code null} if there is none
 * @param token the token under which the key has moved, or {@code null} if it has not
 */
public record SourceKeyState(@Nullable KeyCopy copy, @Nullable String token) {

	/** The state of an absent key. */
	public static final SourceKeyState ABSENT = new SourceKeyState(null, null);

}
