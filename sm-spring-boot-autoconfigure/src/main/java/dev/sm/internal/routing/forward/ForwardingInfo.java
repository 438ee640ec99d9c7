package dev.sm.internal.routing.forward;

/**
 * Content of the signed header with which an instance forwards a request.
 *
 * @param count how often the request was forwarded, including this time
 * @param epoch the epoch of the ownership that the sender knows
 * @param client the client as the first instance saw it
 */
public record ForwardingInfo(int count, long epoch, ClientView client) {

	/** The name of the header. */
	public static final String HEADER = "Sm-Hop";

	/**
	 * The number of bytes by which the headers of an instance may exceed those of a
	 * client.
	 */
	public static final int MARGIN = 8192;

}
