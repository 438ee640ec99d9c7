package dev.sm.internal.cache.topology;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counter of the operations that started under one topology and may still have an effect.
 * It consists of two counters that only grow. Ends are read before starts, so that an
 * operation in progress is never missed.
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
	boolean none() {
		long ended = this.ended.sum();
		return ended == this.begun.sum();
	}

}
