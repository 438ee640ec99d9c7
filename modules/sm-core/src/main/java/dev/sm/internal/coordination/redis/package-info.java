/**
 * The coordination store on a Redis primary.
 */
@NullMarked
package dev.sm.internal.coordination.redis;

import org.jspecify.annotations.NullMarked;
