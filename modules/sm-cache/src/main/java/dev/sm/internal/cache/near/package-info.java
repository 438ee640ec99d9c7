/**
 * The near cache, which keeps values in the memory of this instance until their node
 * reports a change. Begin with {@code NearNode}. {@code Tracking} limits how stale a
 * value can be if the node falls silent.
 */
@NullMarked
package dev.sm.internal.cache.near;

import org.jspecify.annotations.NullMarked;
