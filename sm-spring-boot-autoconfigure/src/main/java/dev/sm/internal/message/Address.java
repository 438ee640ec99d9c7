package dev.sm.internal.message;

import dev.sm.internal.schema.RowHash;

/**
 * Where a message or a timer goes: a key of an inbox, and for a timer also which of the
 * key's timers it is.
 *
 * @param hash the hash of service, inbox and key, by which the table finds the key's rows
 * @param shard the shard of the key, as the sender has computed it
 * @param timerSeq the value in the {@code seq} column of a timer's row, which is
 * negative; {@link #NO_TIMER} for a message
 */
record Address(String inbox, String key, String hash, FixedShard shard, long timerSeq) {

	static final long NO_TIMER = 0;

	/**
	 * Returns the address of this key's timer with a name. Only 63 bits of the name's
	 * hash are stored. If a key has 100,000 timers, the chance that two collide is one in
	 * two billion.
	 */
	Address timer(String name) {
		long seq = Long.parseUnsignedLong(RowHash.of(name), 0, 16, 16) | Long.MIN_VALUE;
		return new Address(this.inbox, this.key, this.hash, this.shard, seq);
	}

	boolean isTimer() {
		return this.timerSeq != NO_TIMER;
	}

	/** Returns an id of this timer that is unique among all keys and inboxes. */
	String timerId() {
		return this.hash + this.timerSeq;
	}

}
