package dev.sm.internal.ownership;

/**
 * The time that each thread has queued for its turn at a state's key or a live object. It
 * passes inside a keyed method or listener, but operators see it as waiting. Otherwise
 * they could not tell a crowded key from slow code.
 */
public final class LockWait {

	private static final ThreadLocal<Long> NANOS = ThreadLocal.withInitial(() -> 0L);

	private LockWait() {
	}

	public static void add(long nanos) {
		NANOS.set(NANOS.get() + nanos);
	}

	/**
	 * Returns this thread's sum so far. Only the difference of two sums has a meaning.
	 */
	public static long totalNanos() {
		return NANOS.get();
	}

}
