package dev.sm.internal.routing.forward;

/**
 * Content of the signed header with which an instance forwards a request.
 *
 * @param token a random number for this attempt, which no client or application sees
 * @param epoch the only epoch of the shard in which the request may run
 * @param expiry the time of day in milliseconds after which the request must not start
 * @param client the client as the first instance saw it
 */
public record ForwardingInfo(long token, long epoch, long expiry, ClientView client) {

	/** The name of the header. */
	public static final String HEADER = "Sm-Hop";

	/**
	 * The response header that says "not here": the receiver did not execute the request.
	 * Its value is the token, so that no application can say so.
	 */
	static final String NOT_HERE = "Sm-Not-Here";

	/**
	 * The number of bytes by which the headers of an instance may exceed those of a
	 * client.
	 */
	public static final int MARGIN = 8192;

	@Override
	public String toString() {
		return "ForwardingInfo[epoch=" + this.epoch + ", expiry=" + this.expiry + "]";
	}

}
