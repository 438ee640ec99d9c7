/**
 * Near cache: values of nodes in the memory of this instance.
 */
@NullMarked
package dev.sm.cache.near;

import org.jspecify.annotations.NullMarked;
