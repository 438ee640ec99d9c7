/**
 * Migrations of pools, with real processes and servers.
 */
@NullMarked
package dev.sm.benchmarks.migration;

import org.jspecify.annotations.NullMarked;
