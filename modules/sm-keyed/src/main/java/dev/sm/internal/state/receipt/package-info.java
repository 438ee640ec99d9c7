/**
 * Receipts, which let a request with an id commit only once.
 * <p>
 * The reasons for the design are in {@code design/decisions/0023-request-ids.md}.
 */
@NullMarked
package dev.sm.internal.state.receipt;

import org.jspecify.annotations.NullMarked;
