/**
 * Finds the owner of a key, and counts the requests that each owned shard is serving.
 */
@NullMarked
package dev.sm.internal.routing;

import org.jspecify.annotations.NullMarked;
