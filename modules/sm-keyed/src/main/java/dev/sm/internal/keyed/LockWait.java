package dev.sm.internal.keyed;

/**
 * Adds up how long each thread has waited for the lock of a state's key or of a live
 * object, or for a key's turn to begin a transaction. This time passes at the owner, but
 * is shown to operators as waiting time. Otherwise they could not tell a contended key
 * from slow code.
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
