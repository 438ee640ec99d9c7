/**
 * Placement of keys on nodes by consistent hashing; all types are pure, immutable and
 * independent of time.
 */
@NullMarked
package dev.sm.continuum;

import org.jspecify.annotations.NullMarked;
