/**
 * Nodes on Redis servers: {@code redis://}, {@code redis-sentinel://}, and both with TLS.
 */
@NullMarked
package dev.sm.internal.storage.redis;

import org.jspecify.annotations.NullMarked;
