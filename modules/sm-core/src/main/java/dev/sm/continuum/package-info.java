/**
 * Placement of keys on nodes by consistent hashing; all types are pure, immutable and
 * independent of time.
 * <p>
 * The reasons for the design of weighted placement are in
 * {@code design/decisions/0002-weighted-continuum.md}, among the sources of sm.
 */
@NullMarked
package dev.sm.continuum;

import org.jspecify.annotations.NullMarked;
