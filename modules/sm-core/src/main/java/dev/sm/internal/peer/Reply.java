package dev.sm.internal.peer;

import java.nio.charset.StandardCharsets;

/**
 * The answer to a {@link Request}.
 *
 * @param body the result, the exception, or the reason why there is neither
 * @param lockWaitNanos how long the method has queued for states and live objects
 */
public record Reply(Outcome outcome, byte[] body, long lockWaitNanos) {

	public Reply(Outcome outcome, byte[] body) {
		this(outcome, body, 0);
	}

	public static Reply of(Outcome outcome, String reason) {
		return new Reply(outcome, reason.getBytes(StandardCharsets.UTF_8));
	}

	public String reason() {
		return new String(this.body, StandardCharsets.UTF_8);
	}

	/** What has become of a request. */
	public enum Outcome {

		/** The method has returned a result. */
		RETURNED,

		/** The method has thrown an exception. */
		THREW,

		/** Nothing has run, and another attempt may succeed, here or elsewhere. */
		NOT_HERE,

		/**
		 * Like {@link #NOT_HERE}, but the handoff waits for a future. The call should
		 * make room for the one that completes that future.
		 */
		STEP_ASIDE,

		/** The method has returned a future that waits. A poll will bring its reply. */
		WAITING,

		/** Nothing has run, and another attempt would not help. */
		REFUSED,

		/** The method may have run, but its answer is missing. */
		UNKNOWN

	}

}
