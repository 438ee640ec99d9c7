package dev.sm.internal.message.table;

import java.util.Objects;

import dev.sm.internal.keyed.sql.RowHash;
import org.jspecify.annotations.Nullable;

/**
 * Where a message or a timer goes: a key of an inbox, and for a timer also which of the
 * key's timers it is.
 *
 * @param hash the hash of the key, by which the table finds its rows
 * @param shard the shard of the key, as the sender has computed it
 * @param timer the name of the timer; {@code null} for a message
 */
public record Address(String inbox, String key, String hash, FixedShard shard, @Nullable String timer) {

	public boolean isTimer() {
		return this.timer != null;
	}

	/**
	 * Returns the {@code seq} of a timer's row: a negative number with 63 bits of the
	 * name's hash. If a key has 100,000 timers, the chance that two collide is one in two
	 * billion.
	 */
	long timerSeq() {
		return Long.parseUnsignedLong(RowHash.of(Objects.requireNonNull(this.timer)), 0, 16, 16) | Long.MIN_VALUE;
	}

	/** Returns an id of this timer that is unique among all keys and inboxes. */
	public String timerId() {
		return this.hash + this.inbox + (isTimer() ? " " + this.timer : "");
	}

}
