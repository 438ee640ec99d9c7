/**
 * Near cache: values of nodes in the memory of this instance.
 */
@NullMarked
package dev.sm.internal.cache.near;

import org.jspecify.annotations.NullMarked;
