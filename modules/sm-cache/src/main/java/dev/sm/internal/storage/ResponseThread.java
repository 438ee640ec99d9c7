package dev.sm.internal.storage;

/**
 * Marker interface for threads that receive the responses of nodes. Waiting for a
 * response on such a thread can block forever.
 */
public interface ResponseThread {

	/** Returns whether the current thread is such a thread. */
	static boolean isCurrent() {
		return Thread.currentThread() instanceof ResponseThread;
	}

}
