/**
 * What states, live objects and rows do with a key: identify it, check that the thread
 * runs for its shard, and lock it in memory.
 */
@NullMarked
package dev.sm.internal.state.key;

import org.jspecify.annotations.NullMarked;
