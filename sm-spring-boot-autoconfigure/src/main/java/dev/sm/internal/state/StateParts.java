package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * View of a state as a snapshot and the changes since. The changes are appended to the
 * snapshot, so a next owner that has the snapshot only resumes its download. A trailer
 * marks the end of the snapshot; a state without it has no changes.
 *
 * @param snapshotLength the size of the snapshot in bytes
 * @param snapshotChecksum the SHA-256 of the snapshot
 */
public record StateParts(StateBuffer state, long snapshotLength, String snapshotChecksum) {

	private static final String MARK = "\u0000sm-state-changes\u0000";

	private static final int CHECKSUM = 64;

	private static final int TRAILER = Long.BYTES + CHECKSUM + MARK.length();

	/** Finds the parts of a state. */
	public static StateParts of(StateBuffer state) throws IOException {
		if (state.length() >= TRAILER) {
			byte[] trailer = state.open(state.length() - TRAILER).readNBytes(TRAILER);
			String text = new String(trailer, Long.BYTES, TRAILER - Long.BYTES, StandardCharsets.ISO_8859_1);
			if (text.endsWith(MARK)) {
				return new StateParts(state, ByteBuffer.wrap(trailer).getLong(), text.substring(0, CHECKSUM));
			}
		}
		return whole(state);
	}

	/** Takes all bytes so far as the snapshot. */
	public static StateParts whole(StateBuffer state) {
		return new StateParts(state, state.length(), state.checksum());
	}

	/**
	 * Writes the trailer if changes were appended, or if the snapshot seems to have one.
	 */
	public void finish() throws IOException {
		if (this.state.length() > this.snapshotLength || !of(this.state).equals(this)) {
			this.state.write(ByteBuffer.allocate(TRAILER)
				.putLong(this.snapshotLength)
				.put((this.snapshotChecksum + MARK).getBytes(StandardCharsets.ISO_8859_1))
				.array());
		}
	}

	/** Reads the snapshot. */
	public InputStream snapshot() {
		return this.state.open(0, this.snapshotLength);
	}

	/** Reads the changes, or returns {@code null} if there are none. */
	public @Nullable InputStream changes() {
		long end = this.state.length() - TRAILER;
		return (end > this.snapshotLength) ? this.state.open(this.snapshotLength, end) : null;
	}

}
