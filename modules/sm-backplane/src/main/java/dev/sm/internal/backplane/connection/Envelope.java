package dev.sm.internal.backplane.connection;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * All that one instance has to tell another, in one request. The reply has only the
 * receiver's clock.
 *
 * @param sequence grows with each envelope of the sender
 * @param reset whether both instances are to tell each other all locations anew
 * @param syncRequest the last {@linkplain Links#requestSync() sync} of the sender
 * @param syncAnswer the last sync of the receiver that the sender has seen. With this
 * envelope, the receiver has all changes of locations from before it
 * @param locations by the keys whose connection at the sender has changed
 */
record Envelope(String sender, long sequence, boolean reset, long syncRequest, long syncAnswer,
		Map<String, Location> locations, List<Attempt> attempts, List<Result> results) {

	/** The target of these requests, and the feature of each instance that takes them. */
	static final String TARGET = "sm.connections";

	/**
	 * Writes all times in the receiver's clock. Unlike an age, such a time stays true if
	 * the envelope is delayed.
	 * @param clockOffsetNanos how far the receiver's clock is ahead
	 */
	byte[] encode(long clockOffsetNanos) throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
		DataOutputStream out = new DataOutputStream(bytes);
		out.writeUTF(this.sender);
		out.writeLong(this.sequence);
		out.writeBoolean(this.reset);
		out.writeLong(this.syncRequest);
		out.writeLong(this.syncAnswer);
		out.writeInt(this.locations.size());
		for (Map.Entry<String, Location> entry : this.locations.entrySet()) {
			out.writeUTF(entry.getKey());
			out.writeLong(entry.getValue().connection());
			out.writeLong(entry.getValue().openedAtNanos() + clockOffsetNanos);
		}
		out.writeInt(this.attempts.size());
		for (Attempt attempt : this.attempts) {
			ClientCommand command = attempt.command();
			out.writeLong(attempt.number());
			out.writeLong(attempt.connection());
			out.writeUTF(command.key());
			out.writeBoolean(command.id() != null);
			if (command.id() != null) {
				out.writeUTF(command.id());
			}
			writeText(command.text(), out);
			out.writeUTF(command.trace());
			out.writeLong(command.deadlineNanos() + clockOffsetNanos);
		}
		out.writeInt(this.results.size());
		for (Result result : this.results) {
			out.writeLong(result.attempt());
			out.writeUTF(result.status().name());
			writeText(result.text(), out);
			out.writeLong(result.deadlineNanos() + clockOffsetNanos);
		}
		return bytes.toByteArray();
	}

	/** Ignores bytes at the end, so that a later release can append fields. */
	static Envelope decode(byte[] bytes) throws IOException {
		DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
		Envelope envelope = new Envelope(in.readUTF(), in.readLong(), in.readBoolean(), in.readLong(), in.readLong(),
				new HashMap<>(), new ArrayList<>(), new ArrayList<>());
		for (int left = in.readInt(); left > 0; left--) {
			envelope.locations.put(in.readUTF(), new Location(in.readLong(), in.readLong()));
		}
		for (int left = in.readInt(); left > 0; left--) {
			envelope.attempts.add(new Attempt(in.readLong(), in.readLong(), new ClientCommand(in.readUTF(),
					in.readBoolean() ? in.readUTF() : null, readText(in), in.readUTF(), in.readLong())));
		}
		for (int left = in.readInt(); left > 0; left--) {
			envelope.results
				.add(new Result(in.readLong(), Result.Status.valueOf(in.readUTF()), readText(in), in.readLong()));
		}
		return envelope;
	}

	/** Has no limit of 64 kB, as {@code writeUTF} has. */
	private static void writeText(String text, DataOutputStream out) throws IOException {
		byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
		out.writeInt(bytes.length);
		out.write(bytes);
	}

	private static String readText(DataInputStream in) throws IOException {
		return new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
	}

}
