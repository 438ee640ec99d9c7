package dev.sm.event;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Request of an operator through an endpoint, the console or HTTP, executed or not. It is
 * also an application event, published on the thread of the request. Immutable.
 *
 * @param who the name of the user, an address, or {@code anonymous}
 * @param where the interface that received the request
 * @param action the operation, such as {@code drain}
 * @param details its parameters: service, shard, participant, pool and others. A repair
 * names its state or inbox, and has the SHA-256 hash of its key as {@code keyHash}, but
 * never the key or the value
 * @param outcome the outcome
 * @param reason why it was not executed, or {@code ""}
 */
public record OperatorAction(String who, Source where, String action, Map<String, String> details, Outcome outcome,
		String reason) {

	private static final int MAX_LENGTH = 200;

	public OperatorAction {
		who = clean(who);
		action = clean(action);
		reason = clean(reason);
		Map<String, String> cleaned = new TreeMap<>();
		details.forEach((name, value) -> cleaned.put(name, clean(value)));
		details = Collections.unmodifiableMap(cleaned);
	}

	/**
	 * Removes line breaks from a client's text, so that it cannot imitate log entries.
	 */
	private static String clean(String text) {
		String printable = text.replaceAll("\\p{Cntrl}", "?");
		return (printable.length() > MAX_LENGTH) ? printable.substring(0, MAX_LENGTH) + "..." : printable;
	}

	/** Interface that receives requests. */
	public enum Source {

		/** The actuator endpoint {@code shards}. */
		SHARDS,

		/** The actuator endpoint {@code migration}. */
		MIGRATION,

		/** The actuator endpoint {@code jobs}. */
		JOBS,

		/** The actuator endpoint {@code inboxes}. */
		INBOXES,

		/** The actuator endpoint {@code keys}. */
		KEYS,

		/** The console. */
		CONSOLE,

		/** The HTTP API for the members of the Raft group. */
		RAFT

	}

	/** Outcome of a request. */
	public enum Outcome {

		/** The request was executed. */
		DONE,

		/** The request was rejected; nothing has changed. */
		REFUSED,

		/** The request failed, and it is unknown whether it was executed. */
		FAILED

	}

}
