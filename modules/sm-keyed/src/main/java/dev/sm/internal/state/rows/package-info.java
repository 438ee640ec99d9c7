/**
 * Rows of the application's own tables, whose concurrent updates share a transaction.
 * Nothing of a row is remembered between two transactions, so only its lock in the
 * database keeps the updates correct, and any other writer is safe beside them.
 * <p>
 * The reasons for the design are in {@code design/decisions/0024-rows-in-place.md}.
 */
@NullMarked
package dev.sm.internal.state.rows;

import org.jspecify.annotations.NullMarked;
