package dev.sm.internal.state;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * What an owner hands to the next one through the coordination store.
 *
 * @param epoch the epoch of the owner whose state it is, also if another passes it on
 * @param content the state, or the {@link StateReference} to it
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Handed(long epoch, Kind kind, byte[] content) {

	private static final byte[] PREFIX = "\u0000sm-copy\n".getBytes(StandardCharsets.US_ASCII);

	/** The number of bytes beside the content. */
	static final int OVERHEAD = PREFIX.length + Long.BYTES + 1;

	byte[] encode() {
		return ByteBuffer.allocate(OVERHEAD + this.content.length)
			.put(PREFIX)
			.putLong(this.epoch)
			.put(this.kind.letter)
			.put(this.content)
			.array();
	}

	/**
	 * Reads handed bytes.
	 * @param epoch the epoch of bytes that are a bare state
	 */
	static Handed decode(byte[] bytes, long epoch) {
		if (bytes.length >= OVERHEAD && Arrays.equals(bytes, 0, PREFIX.length, PREFIX, 0, PREFIX.length)) {
			for (Kind kind : Kind.values()) {
				if (kind.letter == bytes[OVERHEAD - 1]) {
					return new Handed(ByteBuffer.wrap(bytes).getLong(PREFIX.length), kind,
							Arrays.copyOfRange(bytes, OVERHEAD, bytes.length));
				}
			}
		}
		return new Handed(epoch, Kind.BYTES, bytes);
	}

	/** Meaning of the content. */
	enum Kind {

		NONE('N'), BYTES('B'), REFERENCE('R');

		private final byte letter;

		Kind(char letter) {
			this.letter = (byte) letter;
		}

	}

}
