package dev.sm.internal.backplane.protocol;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The request with which one instance, the reader, fetches the next broadcasts of another
 * instance, the sender.
 *
 * @param reader the reader's id
 * @param position the sequence number of the last broadcast that the reader has received
 * from the sender. The request acknowledges all broadcasts up to this number
 * @param urgent whether the reader needs an immediate response, even if the sender has no
 * new broadcast
 * @param vanished the ids of other senders that are no longer registered, and whose last
 * broadcasts the reader may have missed. The response includes the last broadcasts of
 * each such sender that is known to have shut down gracefully
 * @param stoppedWithoutMessages whether the reader is shutting down gracefully, and has
 * never published a broadcast. If no instance can reach the reader's port, only this flag
 * distinguishes its shutdown from a crash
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
