package dev.sm.internal.cache;

import org.jspecify.annotations.Nullable;

/**
 * Settings for the maximum size and the compression of values. Immutable.
 *
 * @param maxBytes the maximum size of a stored value in bytes, 1 or more, or {@code null}
 * for no limit
 * @param compressAbove the size in bytes above which values are compressed, 0 or more, or
 * {@code null} to disable compression
 */
public record ValueSettings(@Nullable Integer maxBytes, @Nullable Integer compressAbove) {

}
