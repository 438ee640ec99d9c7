package dev.sm.benchmarks.cache;

/** One side of a comparison. */
interface Named {

	String name();

}
