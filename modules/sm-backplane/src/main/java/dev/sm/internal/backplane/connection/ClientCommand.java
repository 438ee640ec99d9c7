package dev.sm.internal.backplane.connection;

import org.jspecify.annotations.Nullable;

/**
 * A text for a client.
 *
 * @param id that of its answer, or {@code null} if it needs none
 * @param trace the tracer's headers
 * @param deadlineNanos in nanoseconds of the instance that holds this object
 */
record ClientCommand(String key, @Nullable String id, String text, String trace, long deadlineNanos) {

	static final int MAX_TEXT_LENGTH = 1024 * 1024;

	/** The limit on the {@linkplain #size() size} of one client's unfinished commands. */
	static final int MAX_BACKLOG = 4 * MAX_TEXT_LENGTH;

	/** About what a command takes on the heap besides its texts. */
	private static final int OVERHEAD = 512;

	/** Returns how many characters the command counts against a limit on memory. */
	int size() {
		return this.key.length() + this.text.length() + this.trace.length() + OVERHEAD;
	}

}
