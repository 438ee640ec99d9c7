/**
 * A pool's nodes: client wrappers, circuit breakers, probes and timeouts.
 */
@NullMarked
package dev.sm.internal.cache.node;

import org.jspecify.annotations.NullMarked;
