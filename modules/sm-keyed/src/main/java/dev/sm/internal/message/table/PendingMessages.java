package dev.sm.internal.message.table;

import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * What one key has in one inbox, for operators. The lists are one page, and the counts
 * are for all pages.
 *
 * @param messages in the order of their delivery
 * @param timers the earliest first
 * @param overdueTimers how many timers are due, and have not been handled yet
 */
public record PendingMessages(List<Row> messages, List<Row> timers, long messageCount, long timerCount,
		long overdueTimers) {

	static final int MAX_PAYLOAD_LENGTH = 2000;

	/**
	 * A message or a timer. The sender's context is left out, because it may have
	 * secrets.
	 *
	 * @param name a timer's name, which is empty if it was set without one; {@code null}
	 * for a message
	 * @param attempts how many attempts have failed
	 * @param nextAttempt {@code null} unless it has failed or was postponed
	 * @param error the text of the last failure
	 * @param payload the JSON, or its beginning if {@code truncated} is set
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record Row(String id, @Nullable String name, Instant due, int attempts, @Nullable Instant nextAttempt,
			@Nullable String error, String payload, boolean truncated) {
	}

}
