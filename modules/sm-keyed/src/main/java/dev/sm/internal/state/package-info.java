/**
 * Keyed state: one value for each key, which only the owner of the key's shard changes.
 * {@code StateRuntime} creates what the application declares, from the parts in the
 * packages below this one. {@code DeclaredState} has the rules that all states share.
 * <p>
 * The reasons for the design are in
 * {@code design/decisions/0019-state-in-the-database.md}.
 */
@NullMarked
package dev.sm.internal.state;

import org.jspecify.annotations.NullMarked;
