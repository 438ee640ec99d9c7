package dev.sm.internal.routing.forward;

/**
 * Parser of a server's WebSocket frames, which knows whether the last frame is complete,
 * and whether the server has sent a close frame. Not thread-safe.
 */
final class FrameEnds {

	private static final int CLOSE_OPCODE = 8;

	private static final int[] EXTENDED_LENGTH_BYTES = { 2, 8 };

	/**
	 * 0 between frames, 1 after the first byte, 2 in the extended length or the payload.
	 */
	private int header;

	/** The bytes of the extended length that are still to come. */
	private int extended;

	private long left;

	private boolean closed;

	void pass(byte[] bytes) {
		for (int i = 0; i < bytes.length;) {
			if (this.header == 2 && this.extended == 0) {
				int skipped = (int) Math.min(this.left, bytes.length - i);
				this.left -= skipped;
				i += skipped;
				this.header = (this.left > 0) ? 2 : 0;
			}
			else {
				head(bytes[i++] & 0xff);
			}
		}
	}

	private void head(int next) {
		if (this.header == 0) {
			this.closed |= (next & 0xf) == CLOSE_OPCODE;
			this.header = 1;
		}
		else if (this.header == 1) {
			int length = next & 0x7f;
			this.extended = (length < 126) ? 0 : EXTENDED_LENGTH_BYTES[length - 126];
			this.left = (length < 126) ? length : 0;
			this.header = (this.left > 0 || this.extended > 0) ? 2 : 0;
		}
		else {
			this.left = this.left << 8 | next;
			this.extended--;
			this.header = (this.left > 0 || this.extended > 0) ? 2 : 0;
		}
	}

	/** Whether another frame can start here. */
	boolean canFollow() {
		return this.header == 0 && !this.closed;
	}

}
