package dev.sm.internal.ownership.document;

import java.util.Base64;

/**
 * Document {@code states/{shard}}: the state that an owner hands to the next one when it
 * drops the shard. It is written together with the acknowledgement of the drop, and
 * removed when the next owner has added the shard.
 *
 * @param epoch the epoch of the owner that handed it over
 */
public record HandoffStateDocument(long epoch, byte[] state) {

	public String encode() {
		return TabSeparatedFormat.line(TabSeparatedFormat.VERSION, this.epoch,
				Base64.getEncoder().encodeToString(this.state));
	}

	public static HandoffStateDocument decode(String text) {
		return DocumentCodec.read(text,
				(lines) -> new HandoffStateDocument(DocumentCodec.checkEpoch(Long.parseLong(lines.get(0).get(1))),
						Base64.getDecoder().decode(lines.get(0).get(2))));
	}

	/** The size of the document for a state, in bytes. */
	public static int bytes(byte[] state) {
		return state.length / 3 * 4 + 64;
	}

}
