package dev.sm.benchmarks.state;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

import dev.sm.system.launcher.Fleet;

/** Threads that repeat an operation for the duration of a turn. */
final class Callers {

	private static final Duration TURN = Duration.ofMillis(1200);

	private Callers() {
	}

	/**
	 * Runs a turn, and returns its number of operations.
	 * @param limit the number of operations that ends the turn early
	 * @param operation gets its number, counted from 0
	 */
	static int repeat(int callers, int limit, IntConsumer operation) {
		AtomicInteger next = new AtomicInteger();
		long begun = System.nanoTime();
		Fleet.inParallel(callers, (caller) -> {
			while (System.nanoTime() - begun < TURN.toNanos()) {
				int number = next.getAndIncrement();
				if (number >= limit) {
					return;
				}
				operation.accept(number);
			}
		}).join();
		return Math.min(next.get(), limit);
	}

}
