package dev.sm.internal.message;

import dev.sm.internal.schema.RowHash;

/**
 * Where a message or a timer goes.
 *
 * @param hash finds the rows of the key in this inbox
 * @param shard the shard of the key, as the sender has computed it
 * @param timer the {@code seq} of a timer's row, which is negative; {@link #MESSAGES} for
 * a message
 */
record Address(String inbox, String key, String hash, FixedShard shard, long timer) {

	static final long MESSAGES = 0;

	/**
	 * Returns the address of one of this key's timers. Its name becomes 63 bits of a
	 * hash, so the chance that two of a key's 100,000 timers collide is one in two
	 * billion.
	 */
	Address timer(String name) {
		long seq = Long.parseUnsignedLong(RowHash.of(name), 0, 16, 16) | Long.MIN_VALUE;
		return new Address(this.inbox, this.key, this.hash, this.shard, seq);
	}

	boolean isTimer() {
		return this.timer != MESSAGES;
	}

	/** Returns what tells a timer from all others, of all keys and inboxes. */
	String timerId() {
		return this.hash + this.timer;
	}

}
