/**
 * What the coordination stores share, and leader election on top of any of them.
 * <p>
 * The reasons for the design are in
 * {@code design/decisions/0003-one-transaction-condition.md}.
 */
@NullMarked
package dev.sm.internal.coordination;

import org.jspecify.annotations.NullMarked;
