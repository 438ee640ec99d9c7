package dev.sm.internal.backplane.protocol;

/**
 * One message of a sender.
 *
 * @param sequence its number among that sender's messages on all topics, from 1
 * @param publishedAtNanos in nanoseconds of the instance that holds this object. At a
 * reader it is too late by the time that the message has spent on the network
 */
public record Broadcast(long sequence, String topic, long publishedAtNanos, byte[] body) {

	/** About what a message takes on the heap besides its body. */
	private static final int OVERHEAD_BYTES = 128;

	/** Returns how many bytes the message counts against a limit on memory. */
	public int size() {
		return this.body.length + OVERHEAD_BYTES;
	}

	Broadcast withoutBody() {
		return new Broadcast(this.sequence, this.topic, this.publishedAtNanos, new byte[0]);
	}

}
