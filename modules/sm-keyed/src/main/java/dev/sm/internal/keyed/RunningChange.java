package dev.sm.internal.keyed;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * The update of a keyed state or a row that a thread is running. Calls and inboxes ask
 * for it, because they behave differently inside the application's change function.
 * Thread-safe.
 */
public final class RunningChange {

	private static final ThreadLocal<@Nullable RunningChange> CURRENT = new ThreadLocal<>();

	private final String state;

	/** The change that has started this one, if any. */
	private final @Nullable RunningChange outer = CURRENT.get();

	private final boolean ofRow;

	private volatile boolean hasSent;

	private RunningChange(String state, boolean ofRow) {
		this.state = state;
		this.ofRow = ofRow;
	}

	/** Runs an update of the state with the given name as this thread's current one. */
	public static void run(String state, Runnable update) {
		rejectUpdateInsideRow(state);
		new RunningChange(state, false).call(() -> {
			update.run();
			return true;
		});
	}

	/** Runs the change of a row of the application's table, and returns its result. */
	public static <R extends @Nullable Object> R runForRow(String rows, Supplier<R> change) {
		return new RunningChange(rows, true).call(change);
	}

	private <R extends @Nullable Object> R call(Supplier<R> work) {
		CURRENT.set(this);
		try {
			return work.get();
		}
		finally {
			CURRENT.set(this.outer);
		}
	}

	/** Whether this thread is running the change of a row. */
	public static boolean isOfRow() {
		RunningChange change = CURRENT.get();
		return change != null && change.ofRow;
	}

	/**
	 * Throws if this thread is running the change of a row. That change may run twice or
	 * never commit, and the inner update would commit each time.
	 */
	public static void rejectUpdateInsideRow(String name) {
		if (isOfRow()) {
			throw new IllegalStateException("'" + name + "' was updated inside the change of a row. "
					+ "Send a message, or update both rows with SQL in a transaction");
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
