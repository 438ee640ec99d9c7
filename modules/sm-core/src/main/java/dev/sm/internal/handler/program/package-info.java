/**
 * Shard handlers that are external processes, in any language.
 */
@NullMarked
package dev.sm.internal.handler.program;

import org.jspecify.annotations.NullMarked;
