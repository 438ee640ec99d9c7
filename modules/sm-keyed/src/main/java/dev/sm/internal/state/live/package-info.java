/**
 * Live objects, which stay in the memory of the owner of their key.
 */
@NullMarked
package dev.sm.internal.state.live;

import org.jspecify.annotations.NullMarked;
