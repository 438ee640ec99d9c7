/**
 * Shards, their specs and their assignment: pure values.
 */
@NullMarked
package dev.sm.shard;

import org.jspecify.annotations.NullMarked;
