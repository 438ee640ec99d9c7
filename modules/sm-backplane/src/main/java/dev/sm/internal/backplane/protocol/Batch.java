package dev.sm.internal.backplane.protocol;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A sender's answer to a {@link PollRequest}. Times travel as ages, so that the clocks of
 * the two hosts need not agree.
 *
 * @param position the sequence number up to which this batch takes the reader
 * @param complete whether the sender has no later message
 * @param dropped for each topic of which the reader lacks messages that the sender no
 * longer has, the last of these, without its body
 * @param ends for senders that have stopped in order, their last message on each topic,
 * without its body. It covers this sender itself, and those that the poll asked about
 */
public record Batch(long position, boolean complete, List<Broadcast> dropped, List<Broadcast> messages,
		Map<String, List<Broadcast>> ends) {

	public byte[] encode(long nowNanos) throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		DataOutputStream out = new DataOutputStream(bytes);
		out.writeLong(this.position);
		out.writeBoolean(this.complete);
		write(this.dropped, out, nowNanos);
		write(this.messages, out, nowNanos);
		out.writeInt(this.ends.size());
		for (Map.Entry<String, List<Broadcast>> end : this.ends.entrySet()) {
			out.writeUTF(end.getKey());
			write(end.getValue(), out, nowNanos);
		}
		return bytes.toByteArray();
	}

	private static void write(List<Broadcast> messages, DataOutputStream out, long nowNanos) throws IOException {
		out.writeInt(messages.size());
		for (Broadcast message : messages) {
			out.writeLong(message.sequence());
			out.writeUTF(message.topic());
			out.writeLong(nowNanos - message.publishedAtNanos());
			out.writeInt(message.body().length);
			out.write(message.body());
		}
	}

	/** Ignores bytes at the end, so that a later release can append fields. */
	public static Batch decode(byte[] bytes, long nowNanos) throws IOException {
		DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
		long position = in.readLong();
		boolean complete = in.readBoolean();
		List<Broadcast> dropped = read(in, nowNanos);
		List<Broadcast> messages = read(in, nowNanos);
		Map<String, List<Broadcast>> ends = new HashMap<>();
		for (int left = in.readInt(); left > 0; left--) {
			ends.put(in.readUTF(), read(in, nowNanos));
		}
		return new Batch(position, complete, dropped, messages, ends);
	}

	private static List<Broadcast> read(DataInputStream in, long nowNanos) throws IOException {
		List<Broadcast> messages = new ArrayList<>();
		for (int left = in.readInt(); left > 0; left--) {
			messages
				.add(new Broadcast(in.readLong(), in.readUTF(), nowNanos - in.readLong(), in.readNBytes(in.readInt())));
		}
		return messages;
	}

}
