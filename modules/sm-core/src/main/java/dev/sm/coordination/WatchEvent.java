package dev.sm.coordination;

import org.jspecify.annotations.Nullable;

/**
 * Change of one key.
 *
 * @param key the key
 * @param revision the revision of the change
 * @param entry the current entry, or {@code null} if the key was removed
 */
public record WatchEvent(String key, long revision, @Nullable Entry entry) {

}
