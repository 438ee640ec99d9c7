package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Key of the store with its state at some revision.
 *
 * @param key the key
 * @param value the value
 * @param revision the revision of the last change of this key
 * @param sessionId the session that the key is bound to, or {@code null}
 */
public record Entry(String key, String value, long revision, @Nullable String sessionId) {

}
