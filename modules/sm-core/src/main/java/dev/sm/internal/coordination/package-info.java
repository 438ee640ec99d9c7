/**
 * What the coordination stores share, and leader election on top of any of them.
 */
@NullMarked
package dev.sm.internal.coordination;

import org.jspecify.annotations.NullMarked;
