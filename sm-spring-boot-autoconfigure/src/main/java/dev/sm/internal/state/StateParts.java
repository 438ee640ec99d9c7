package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * View of a shard's state as its parts: a snapshot of the keyed states, the handler's own
 * bytes, and the keyed changes since the snapshot. So a next owner that has the snapshot
 * only resumes its download. A trailer tells where the parts end. A state without it is
 * all the handler's.
 *
 * @param snapshotEnd the size of the snapshot in bytes
 * @param snapshotChecksum the SHA-256 of the snapshot
 * @param hasHandler whether the bytes after the snapshot are a state of the handler
 * @param handlerEnd the position at which the changes begin
 * @param changesEnd the position at which they end
 * @param handlerFailed whether the handler's latest state is lost
 */
public record StateParts(StateBuffer state, long snapshotEnd, String snapshotChecksum, boolean hasHandler,
		long handlerEnd, long changesEnd, boolean handlerFailed) {

	private static final int HAS_HANDLER = 1;

	private static final int HANDLER_FAILED = 2;

	private static final String MARK = "\u0000sm-keyed-state\u0000";

	private static final int NUMBERS = 2 * Long.BYTES + 1;

	private static final int CHECKSUM = 64;

	private static final int TRAILER = NUMBERS + CHECKSUM + MARK.length();

	/** Finds the parts of a state. */
	public static StateParts of(StateBuffer state) throws IOException {
		long end = state.length() - TRAILER;
		if (end >= 0) {
			byte[] trailer = state.open(end).readNBytes(TRAILER);
			String text = new String(trailer, NUMBERS, TRAILER - NUMBERS, StandardCharsets.ISO_8859_1);
			if (text.endsWith(MARK)) {
				ByteBuffer numbers = ByteBuffer.wrap(trailer);
				return new StateParts(state, numbers.getLong(), text.substring(0, CHECKSUM),
						(numbers.get() & HAS_HANDLER) != 0, numbers.getLong(), end,
						(trailer[Long.BYTES] & HANDLER_FAILED) != 0);
			}
		}
		return new StateParts(state, 0, "", true, state.length(), state.length(), false);
	}

	/** Begins to write a state, and takes all its bytes so far as the snapshot. */
	public static StateParts afterSnapshot(StateBuffer state) {
		return new StateParts(state, state.length(), state.checksum(), false, state.length(), state.length(), false);
	}

	/**
	 * Takes the bytes since the snapshot as the handler's.
	 * @param valid whether the handler has left a state, and completed it
	 */
	public StateParts afterHandler(boolean valid) {
		return new StateParts(this.state, this.snapshotEnd, this.snapshotChecksum, valid, this.state.length(),
				this.state.length(), false);
	}

	/**
	 * Takes the bytes since the snapshot as an earlier state of a handler that has
	 * failed.
	 * @param valid whether there is such a state
	 */
	public StateParts afterFailure(boolean valid) {
		return new StateParts(this.state, this.snapshotEnd, this.snapshotChecksum, valid, this.state.length(),
				this.state.length(), true);
	}

	/**
	 * Takes the remaining bytes as the changes, and writes the trailer unless the state
	 * is plainly the handler's.
	 */
	public void finish() throws IOException {
		if (this.hasHandler && !this.handlerFailed && this.snapshotEnd == 0 && this.handlerEnd == this.state.length()
				&& of(this.state).snapshotChecksum.isEmpty()) {
			return;
		}
		this.state.write(ByteBuffer.allocate(TRAILER)
			.putLong(this.snapshotEnd)
			.put((byte) ((this.hasHandler ? HAS_HANDLER : 0) | (this.handlerFailed ? HANDLER_FAILED : 0)))
			.putLong(this.handlerEnd)
			.put((this.snapshotChecksum + MARK).getBytes(StandardCharsets.ISO_8859_1))
			.array());
	}

	/** Whether there is neither a state of the handler nor a keyed record. */
	public boolean isEmpty() {
		return !this.hasHandler && this.snapshotEnd == 0 && this.changesEnd == this.handlerEnd;
	}

	public InputStream snapshot() {
		return this.state.open(0, this.snapshotEnd);
	}

	/** Reads the handler's state, or returns {@code null} if it has left none. */
	public @Nullable InputStream handler() {
		return this.hasHandler ? this.state.open(this.snapshotEnd, this.handlerEnd) : null;
	}

	public InputStream changes() {
		return this.state.open(this.handlerEnd, this.changesEnd);
	}

}
