/**
 * Runs the protocol of broadcasts on sm's port, and passes messages to their subscribers.
 * The packages below this one build caches, STOMP and client connections on it.
 * <p>
 * The reasons for the design are in {@code design/decisions/0022-backplane.md}.
 */
@NullMarked
package dev.sm.internal.backplane;

import org.jspecify.annotations.NullMarked;
