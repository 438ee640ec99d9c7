package dev.sm.internal.keyed;

import org.jspecify.annotations.Nullable;

/**
 * The update of a keyed state that a thread is running. Calls and inboxes ask for it,
 * because they behave differently inside the application's change function. Thread-safe.
 */
public final class RunningChange {

	private static final ThreadLocal<@Nullable RunningChange> CURRENT = new ThreadLocal<>();

	private final String state;

	/** The change that has started this one, if any. */
	private final @Nullable RunningChange outer = CURRENT.get();

	private volatile boolean hasSent;

	private RunningChange(String state) {
		this.state = state;
	}

	/** Runs an update of the state with the given name as this thread's current one. */
	public static void run(String state, Runnable update) {
		RunningChange change = new RunningChange(state);
		CURRENT.set(change);
		try {
			update.run();
		}
		finally {
			CURRENT.set(change.outer);
		}
	}

	/** Returns this thread's innermost change, or {@code null} outside of any. */
	public static @Nullable RunningChange current() {
		return CURRENT.get();
	}

	/**
	 * Throws if this thread is inside a change. A change sometimes runs in a transaction,
	 * which a call cannot join. If calls were allowed at the other times, they would pass
	 * every test and fail under load.
	 */
	public static void rejectCallInsideChange(String method) {
		RunningChange change = CURRENT.get();
		if (change != null) {
			throw new IllegalStateException("The keyed method " + method + " was called inside a change of state '"
					+ change.state + "'. Call it before the update, or send a message");
		}
	}

	/** Notes in all of this thread's changes that they send a message or set a timer. */
	public static void recordSend() {
		for (RunningChange change = CURRENT.get(); change != null; change = change.outer) {
			change.hasSent = true;
		}
	}

	public boolean hasSent() {
		return this.hasSent;
	}

}
