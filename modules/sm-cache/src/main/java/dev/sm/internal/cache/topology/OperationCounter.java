package dev.sm.internal.cache.topology;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the operations that started under one topology and may still have an effect.
 * Thread-safe.
 * <p>
 * The sum of a {@link LongAdder} is not a snapshot, so a single one that goes up and down
 * could read zero while an operation is in progress. This class has two that only grow,
 * and reads the ends before the starts, so it never misses an operation.
 */
public final class OperationCounter {

	private final LongAdder begun = new LongAdder();

	private final LongAdder ended = new LongAdder();

	public void begin() {
		this.begun.increment();
	}

	public void end() {
		this.ended.increment();
	}

	/**
	 * Whether no operation is in progress. This only remains true if no further ones can
	 * start.
	 */
	boolean isIdle() {
		long ended = this.ended.sum();
		return ended == this.begun.sum();
	}

}
