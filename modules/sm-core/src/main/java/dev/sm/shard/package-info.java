/**
 * Shards, which are the pieces of work that sm gives to the instances of an application,
 * and values that say where they belong. A <em>service</em> is a named set of shards, and
 * a <em>participant</em> is an instance that can own them.
 */
@NullMarked
package dev.sm.shard;

import org.jspecify.annotations.NullMarked;
