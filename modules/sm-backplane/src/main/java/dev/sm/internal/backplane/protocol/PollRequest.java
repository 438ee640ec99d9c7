package dev.sm.internal.backplane.protocol;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A reader's request for a sender's next messages.
 *
 * @param reader the reader's id
 * @param position the last sequence number that the reader has got, which it thereby
 * acknowledges
 * @param urgent whether the reader wants an immediate response, because it is catching up
 * @param vanished the ids of other senders that have left before the reader got their end
 * @param stoppedWithoutMessages whether the reader has stopped in order, and has never
 * published. If nobody can reach its port, its stop would otherwise count as a crash
 */
public record PollRequest(String reader, long position, boolean urgent, List<String> vanished,
		boolean stoppedWithoutMessages) {

	public byte[] encode() throws IOException {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		DataOutputStream out = new DataOutputStream(bytes);
		out.writeUTF(this.reader);
		out.writeLong(this.position);
		out.writeBoolean(this.urgent);
		out.writeInt(this.vanished.size());
		for (String id : this.vanished) {
			out.writeUTF(id);
		}
		out.writeBoolean(this.stoppedWithoutMessages);
		return bytes.toByteArray();
	}

	/** Ignores bytes at the end, so that a later release can append fields. */
	public static PollRequest decode(byte[] bytes) throws IOException {
		DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
		String reader = in.readUTF();
		long position = in.readLong();
		boolean urgent = in.readBoolean();
		List<String> vanished = new ArrayList<>();
		for (int left = in.readInt(); left > 0; left--) {
			vanished.add(in.readUTF());
		}
		return new PollRequest(reader, position, urgent, vanished, in.readBoolean());
	}

}
