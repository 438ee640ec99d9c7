/**
 * The table with the values of all keyed states, in a database or in memory, and the
 * cache of its rows. A {@code WriteStrategy} decides when an update reaches the table.
 */
@NullMarked
package dev.sm.internal.state.table;

import org.jspecify.annotations.NullMarked;
