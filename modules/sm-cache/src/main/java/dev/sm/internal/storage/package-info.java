/**
 * Code that the Redis, JDBC and memory nodes in the subpackages share. Begin with {@code
 * Reconnector}, which decides whether a command waits for a lost connection or fails. The
 * interfaces that nodes implement are in {@code dev.sm.storage}.
 */
@NullMarked
package dev.sm.internal.storage;

import org.jspecify.annotations.NullMarked;
