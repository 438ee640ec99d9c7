/**
 * The near cache, which keeps values in the memory of this instance until their node
 * reports a change. Begin with {@code NearNode}. {@code Tracking} limits how stale a
 * value can be if the node falls silent.
 * <p>
 * The reasons for the design are in
 * {@code design/decisions/0011-near-cache-by-tracking.md}.
 */
@NullMarked
package dev.sm.internal.cache.near;

import org.jspecify.annotations.NullMarked;
