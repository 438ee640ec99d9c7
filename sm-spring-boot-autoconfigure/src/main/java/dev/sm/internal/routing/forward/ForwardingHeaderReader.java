package dev.sm.internal.routing.forward;

import java.util.function.Supplier;

/**
 * Reader of the forwarding header, which verifies that another instance has sent the
 * request. Thread-safe.
 */
public final class ForwardingHeaderReader {

	private final Supplier<ForwardingSigner> signer;

	private final Supplier<String> participantId;

	public ForwardingHeaderReader(Supplier<ForwardingSigner> signer, Supplier<String> participantId) {
		this.signer = signer;
		this.participantId = participantId;
	}

	/**
	 * Reads the header of a request. This succeeds only once for each request.
	 * @param uri the path and the query as they were sent
	 * @return its content
	 * @throws UnverifiableException if the request must be refused
	 */
	public ForwardingInfo read(String signature, String method, String uri) throws UnverifiableException {
		return this.signer.get().read(signature, new ForwardingSigner.Bound(this.participantId.get(), method, uri));
	}

}
