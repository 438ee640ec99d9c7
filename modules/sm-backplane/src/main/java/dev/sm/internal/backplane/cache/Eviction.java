package dev.sm.internal.backplane.cache;

import org.jspecify.annotations.Nullable;

/** What travels of a {@link CacheChange}. Without a key, it clears the cache. */
record Eviction(String cache, KeyCodec.@Nullable EncodedKey key) {

}
