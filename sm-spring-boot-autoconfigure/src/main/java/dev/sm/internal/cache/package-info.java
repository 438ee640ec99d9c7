/**
 * Settings and extension points that the parts of a pool share.
 */
@NullMarked
package dev.sm.internal.cache;

import org.jspecify.annotations.NullMarked;
