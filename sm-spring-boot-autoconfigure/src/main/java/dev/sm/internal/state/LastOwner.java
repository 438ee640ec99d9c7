package dev.sm.internal.state;

import org.jspecify.annotations.Nullable;

/**
 * The last owner that has added a shard, and so may have changed its state.
 *
 * @param first whether it knew of no owner before it
 * @param sessionId its session at that time, or empty
 * @param source what it has {@linkplain StateOffers#open published}, or empty; contains a
 * secret
 */
record LastOwner(long epoch, boolean first, String sessionId, String source) {

	String encode() {
		return String.join("\n", Long.toString(this.epoch), Boolean.toString(this.first), this.sessionId, this.source);
	}

	/** Returns {@code null} for a text that is unreadable. */
	static @Nullable LastOwner decode(String text) {
		String[] fields = text.split("\n", -1);
		return (fields.length >= 4 && fields[0].matches("\\d{1,18}"))
				? new LastOwner(Long.parseLong(fields[0]), Boolean.parseBoolean(fields[1]), fields[2], fields[3])
				: null;
	}

	@Override
	public String toString() {
		return "owner at epoch " + this.epoch;
	}

}
