package dev.sm.storage;

import org.jspecify.annotations.Nullable;

/**
 * Estimate of a node's size.
 *
 * @param keys the approximate number of keys
 * @param bytes the approximate size of keys and values in bytes; {@code null} if unknown
 */
public record NodeSize(long keys, @Nullable Long bytes) {

}
