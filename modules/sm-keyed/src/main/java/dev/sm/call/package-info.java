/**
 * Runs a method at the instance that owns a key. Begin with {@link dev.sm.call.ShardKey}.
 */
@NullMarked
package dev.sm.call;

import org.jspecify.annotations.NullMarked;
