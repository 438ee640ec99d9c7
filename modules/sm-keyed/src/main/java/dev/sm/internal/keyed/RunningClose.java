package dev.sm.internal.keyed;

import org.jspecify.annotations.Nullable;

/** The {@code close()} of a live object that a thread is running. Thread-safe. */
public final class RunningClose {

	private static final ThreadLocal<@Nullable String> CURRENT = new ThreadLocal<>();

	private RunningClose() {
	}

	/**
	 * Closes a live object, which cannot call keyed methods meanwhile.
	 * @param name the name under which the object was declared
	 */
	public static void run(String name, AutoCloseable object) throws Exception {
		CURRENT.set(name);
		try {
			object.close();
		}
		finally {
			CURRENT.remove();
		}
	}

	/** Whether this thread is closing a live object. */
	public static boolean isActive() {
		return CURRENT.get() != null;
	}

	/**
	 * Throws if this thread is closing a live object. A handoff waits for the close, and
	 * a call waits for the handoff of the called shard, so the two can deadlock. If calls
	 * were allowed in other closes, they would pass every test and fail in a deployment.
	 */
	public static void rejectCallInsideClose(String method) {
		String name = CURRENT.get();
		if (name != null) {
			throw new IllegalStateException("The keyed method " + method
					+ " was called inside close() of a live object of '" + name + "'. Send a message instead");
		}
	}

}
