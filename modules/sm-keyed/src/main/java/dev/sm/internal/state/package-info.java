/**
 * Keyed state: one value for each key, which only the owner of the key's shard changes.
 * The values of all states are rows of one {@code StateTable}, and the owner caches them
 * in memory. {@code DeclaredState} has the rules that all states share. A
 * {@code WriteStrategy} decides when an update reaches the table: {@code WriteThrough}
 * writes it immediately, and {@code WriteBehind} later, in a batch.
 * {@code RequestDeduplicator} lets a request with an id commit only once.
 * <p>
 * The reasons for the design are in {@code docs/decisions/0019-state-in-the-database.md}
 * and {@code docs/decisions/0023-request-ids.md}.
 */
@NullMarked
package dev.sm.internal.state;

import org.jspecify.annotations.NullMarked;
