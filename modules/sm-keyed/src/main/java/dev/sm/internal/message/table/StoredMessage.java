package dev.sm.internal.message.table;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/**
 * A message or a timer, as read from its row. Times are milliseconds since 1970.
 *
 * @param hash the hash of the key, which all rows of the key share
 * @param seq the sequence number that orders a key's messages; for a timer, a negative
 * hash of its name
 * @param id unique, and new each time that a timer is set, so it also tells whether the
 * row was replaced
 * @param timer the name of a timer; {@code null} for a message
 * @param dueAtEpochMillis when the message was sent, or the time that the timer was set
 * to
 * @param nextAtEpochMillis from when polls find the row: at first the due time, and later
 * if it waits for a retry or is parked (hidden from polls as part of a backlog)
 * @param attempts how many deliveries have failed, including those that were recorded as
 * failed in advance because they might crash the process
 * @param postponed whether its listener, when it last ran, asked to get it again later
 * @param wakeUps how often someone has asked to retry it now; a change shows that such a
 * request came while its listener was running
 * @param payload the JSON; {@code null} if it is too large to be read in advance
 * @param headers the {@link EventType} and the sender's tracing headers, as lines of
 * {@code name:value}
 * @param context the sender's thread-local values, as {@link MessageContext} writes them
 * @param error the text of its last failure, or {@code ""}
 * @param readAtNanos the {@link System#nanoTime()} before the query that has read the row
 */
public record StoredMessage(String inbox, String hash, long seq, String id, String key, @Nullable String timer,
		long dueAtEpochMillis, long nextAtEpochMillis, int attempts, boolean postponed, int wakeUps,
		byte @Nullable [] payload, String headers, String context, String error, long readAtNanos) {

	/**
	 * The error that is written to a row before a delivery that might crash the process.
	 * If it does, the next owner finds this text.
	 */
	public static final String CRASH_MARKER = "This message was due or under way when an instance crashed";

	static Map<String, List<StoredMessage>> byKey(List<StoredMessage> rows) {
		return rows.stream()
			.collect(Collectors.groupingBy(StoredMessage::hash, LinkedHashMap::new, Collectors.toList()));
	}

	static List<Long> seqs(List<StoredMessage> rows) {
		return rows.stream().map(StoredMessage::seq).toList();
	}

	/** Rounds up to milliseconds since 1970, so that nothing is delivered early. */
	public static long ceilToEpochMillis(Instant time) {
		// Guarantee M5: rounding down would let a timer fire up to 1 millisecond early.
		return time.plusNanos(999_999).toEpochMilli();
	}

	StoredMessage withKey(String key) {
		return new StoredMessage(this.inbox, this.hash, this.seq, this.id, key, this.timer, this.dueAtEpochMillis,
				this.nextAtEpochMillis, this.attempts, this.postponed, this.wakeUps, this.payload, this.headers,
				this.context, this.error, this.readAtNanos);
	}

	RowId rowId() {
		return new RowId(this.hash, this.seq, this.id);
	}

	public boolean isTimer() {
		return this.seq < 0;
	}

	/**
	 * Whether an earlier delivery has failed or was postponed, so that
	 * {@link #nextAtEpochMillis} is the time of the next attempt.
	 */
	public boolean isRetry() {
		return this.attempts > 0 || this.postponed;
	}

	/**
	 * Whether the row may be delivered now. Timers and retries must wait for
	 * {@link #nextAtEpochMillis}. Other messages need not: for them, that time only hides
	 * them from polls.
	 */
	public boolean isReady(long nowEpochMillis) {
		// Guarantee M5: polls and reads look ahead, so they also return timers that must
		// not fire yet.
		return this.nextAtEpochMillis <= nowEpochMillis || (!isTimer() && !isRetry());
	}

	/**
	 * Whether the row has the error that is written before a delivery that might crash
	 * the process. If it is still there, that delivery has not finished, so the message
	 * or another of its batch may have caused a crash.
	 */
	public boolean hasCrashMarker() {
		return CRASH_MARKER.equals(this.error);
	}

}
