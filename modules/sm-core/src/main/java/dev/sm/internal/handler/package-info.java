/**
 * Finds and calls the annotated methods of shard handlers.
 */
@NullMarked
package dev.sm.internal.handler;

import org.jspecify.annotations.NullMarked;
