/**
 * Checks that state in memory survives: with real processes, under load, through restarts
 * and faults. Read in this order: {@code StateCheck} (options, scenarios),
 * {@code ShardClient} (what is checked), {@code Records} (the application).
 * {@code LedgerCheck} and {@code DurableBenchmark} stand alone.
 */
@NullMarked
package dev.sm.benchmarks.state;

import org.jspecify.annotations.NullMarked;
